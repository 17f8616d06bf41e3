using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;

namespace StreamCoord.TestSupport.Processes;

/// <summary>Chooses loopback addresses for <c>--cluster</c>, which must be known before any silo starts.</summary>
public static class QuorumAddresses
{
    private const int FirstPort = 20_000;
    private const int BlockSize = 100;
    private const int BlockCount = 100;
    private const int ClaimsMax = 10;

    // A port is unused between its choice and its silo's start, and during a restart. So that no other test process chooses it then, each
    // process takes its ports from blocks of its own. It claims a block by listening on its first port. Guards the counter too.
    private static readonly Queue<Socket> Claims = [];

    // Counts up within a block, so that one test process is not given a port twice.
    private static int _port = FirstPort + (BlockSize * RandomNumberGenerator.GetInt32(BlockCount)) + BlockSize - 1;

    /// <summary>Returns free addresses below the ephemeral ports, so that no other test is given one while its silo is down.</summary>
    public static string Choose(int count) => string.Join(',', ChoosePorts(count).Select(port => $"{IPAddress.Loopback}:{port}"));

    /// <summary>Returns the option that gives a listener such an address, for a silo that will restart on the same port.</summary>
    public static string Pin(string key) => $"--StreamCoord:{key}={Choose(1)}";

    /// <summary>Returns the ports of such addresses.</summary>
    public static int[] ChoosePorts(int count)
    {
        lock (Claims)
        {
            return [.. Enumerable.Range(0, BlockSize * BlockCount).Select(_ => NextPort()).OfType<int>().Take(count)];
        }
    }

    // Advances by one port, or past a block that another process has. Returns the port if a silo may use it.
    private static int? NextPort()
    {
        _port = FirstPort + ((_port + 1 - FirstPort) % (BlockSize * BlockCount));
        Socket? bound = TryBind(_port);
        if (_port % BlockSize != 0)
        {
            bound?.Dispose();
            return bound is null ? null : _port;
        }
        if (bound is null)
        {
            _port += BlockSize - 1;
            return null;
        }
        Claims.Enqueue(bound);
        if (Claims.Count > ClaimsMax)
        {
            Claims.Dequeue().Dispose();
        }
        return null;
    }

    private static Socket? TryBind(int port)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            socket.Bind(new IPEndPoint(IPAddress.Loopback, port));
            // A child process that is just starting would briefly inherit a listener, and so block the port. Only claims listen.
            if (port % BlockSize == 0)
            {
                socket.Listen();
            }
            return socket;
        }
        catch (SocketException)
        {
            socket.Dispose();
            return null;
        }
    }
}
