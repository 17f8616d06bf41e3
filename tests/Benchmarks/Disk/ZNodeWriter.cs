using System.Diagnostics;
using System.Net.Sockets;
using StreamCoord.Benchmarks.Measuring;
using StreamCoord.Benchmarks.Steady;
using StreamCoord.Benchmarks.ZooKeeper;
using StreamCoord.Protocol.ZooKeeper;
using StreamCoord.Protocol.ZooKeeper.Messages;

namespace StreamCoord.Benchmarks.Disk;

/// <summary>Sets a znode every 20 ms. A stall is charged to every write that it delays.</summary>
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
        foreach (long due in SteadyLoad.Pace(Rate, Rate * seconds))
        {
            try
            {
                if (link is null)
                {
                    link = new ZooKeeperLink(endpoint);
                    link.Socket.ReceiveTimeout = SilenceMsMax;
                    link.AwaitSession();
                }
                link.Ask(OpCode.SetData, new SetDataRequest("/", new byte[100], -1));
            }
            catch (Exception failure) when (failure is SocketException or IOException or InvalidOperationException)
            {
                link?.Dispose();
                (link, disconnections) = (null, disconnections + 1);
            }
            latencies.Add(Stopwatch.GetElapsedTime(due));
        }
        link?.Dispose();
        return (latencies, disconnections);
    }
}
