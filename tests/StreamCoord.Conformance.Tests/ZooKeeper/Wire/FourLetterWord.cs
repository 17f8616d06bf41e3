using System.Net;
using System.Net.Sockets;
using System.Text;
using StreamCoord.TestSupport;

namespace StreamCoord.Conformance.Tests.ZooKeeper.Wire;

/// <summary>Sends a four-letter word to a service.</summary>
internal static class FourLetterWord
{
    private static readonly TimeSpan Deadline = RealTime.Limit(seconds: 30);

    /// <summary>Returns everything that the service sends before it closes the connection.</summary>
    public static async Task<string> AskAsync(string address, string word)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        limit.CancelAfter(Deadline);
        using var connection = new TcpClient();
        await connection.ConnectAsync(IPEndPoint.Parse(address), limit.Token);
        NetworkStream stream = connection.GetStream();
        await stream.WriteAsync(Encoding.ASCII.GetBytes(word), limit.Token);
        using var reader = new StreamReader(stream, Encoding.UTF8);
        return await reader.ReadToEndAsync(limit.Token);
    }
}
