using System.Diagnostics;
using System.Net.Sockets;
using StreamCoord.Benchmarks.Measuring;
using StreamCoord.Benchmarks.Steady;
using StreamCoord.Benchmarks.ZooKeeper;
using StreamCoord.Protocol.ZooKeeper;
using StreamCoord.Protocol.ZooKeeper.Messages;

namespace StreamCoord.Benchmarks.Disk;

/// <summary>Sets a znode every 20 ms. Writes that become due during another are sent together, and their wait counts.</summary>
internal static class ZNodeWriter
{
    private const int Rate = 50;

    /// <summary>A client with a session of 6 s gives up a connection that is silent for this long.</summary>
    private const int SilenceMsMax = 4_000;

    /// <summary>Returns the latencies, and how often a write failed or timed out.</summary>
    public static (Latencies Latencies, int Disconnections) Run(string endpoint, int seconds)
    {
        (var latencies, int disconnections) = (new Latencies(), 0);
        ZooKeeperLink? link = null;
        List<long> waiting = [];
        foreach ((int index, long due) in SteadyLoad.Pace(Rate, Rate * seconds).Index())
        {
            waiting.Add(due);
            if (Stopwatch.GetElapsedTime(due).TotalSeconds * Rate >= 1 && index < (Rate * seconds) - 1)
            {
                continue;
            }
            try
            {
                if (link is null)
                {
                    link = new ZooKeeperLink(endpoint);
                    link.Socket.ReceiveTimeout = SilenceMsMax;
                    link.AwaitSession();
                }
                waiting.ForEach(_ => link.Begin(OpCode.SetData, new SetDataRequest("/", new byte[100], -1)));
                waiting.ForEach(_ => link.Await());
            }
            catch (Exception failure) when (failure is SocketException or IOException or InvalidOperationException)
            {
                link?.Dispose();
                (link, disconnections) = (null, disconnections + 1);
            }
            waiting.ForEach(each => latencies.Add(Stopwatch.GetElapsedTime(each)));
            waiting.Clear();
        }
        link?.Dispose();
        return (latencies, disconnections);
    }
}
