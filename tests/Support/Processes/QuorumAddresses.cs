using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;

namespace StreamCoord.TestSupport.Processes;

/// <summary>Chooses loopback addresses for <c>--cluster</c>, which must be known before any silo starts.</summary>
public static class QuorumAddresses
{
    private const int FirstPort = 20_000;
    private const int PortCount = 10_000;

    // Counts up, so that one test process is not given a port twice.
    private static int _taken = RandomNumberGenerator.GetInt32(PortCount);

    /// <summary>Returns free addresses below the ephemeral ports, so that no other test is given one while its silo is down.</summary>
    public static string Choose(int count) => string.Join(',', ChoosePorts(count).Select(port => $"{IPAddress.Loopback}:{port}"));

    /// <summary>Returns the option that gives a listener such an address, for a silo that will restart on the same port.</summary>
    public static string Pin(string key) => $"--StreamCoord:{key}={Choose(1)}";

    /// <summary>Returns the ports of such addresses.</summary>
    public static int[] ChoosePorts(int count) =>
        [
            .. Enumerable
                .Range(0, PortCount)
                .Select(_ => FirstPort + (Interlocked.Increment(ref _taken) % PortCount))
                .Where(port => IsFree(new IPEndPoint(IPAddress.Loopback, port)))
                .Take(count),
        ];

    private static bool IsFree(IPEndPoint endpoint)
    {
        using var socket = new Socket(endpoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            socket.Bind(endpoint);
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
