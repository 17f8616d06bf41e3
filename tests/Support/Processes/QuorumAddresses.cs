using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;

namespace StreamCoord.TestSupport.Processes;

/// <summary>Chooses loopback addresses for <c>--cluster</c>, which must be known before any silo starts.</summary>
public static class QuorumAddresses
{
    /// <summary>Returns free addresses below the ephemeral ports, so that no other test is given one while its silo is down.</summary>
    public static string Choose(int count)
    {
        int[] ports = [.. Enumerable.Range(20_000, 10_000)];
        RandomNumberGenerator.Shuffle(ports.AsSpan());
        return string.Join(',', ports.Select(port => new IPEndPoint(IPAddress.Loopback, port)).Where(IsFree).Take(count));
    }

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
