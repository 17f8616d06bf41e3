using System.Net;
using System.Net.Sockets;

namespace StreamCoord.Silo.Hosting;

/// <summary>Checks before startup that the configured endpoints can be bound.</summary>
internal static class Ports
{
    /// <summary>
    /// Returns the endpoint, with a free port in place of port 0. Another process may still take the port before the silo does.
    /// </summary>
    /// <exception cref="StartRefusedException">The port is in use, or the address is not local.</exception>
    public static IPEndPoint Choose(string key, IPEndPoint endpoint)
    {
        try
        {
            using var probe = new Socket(endpoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            probe.Bind(endpoint);
            return (IPEndPoint)probe.LocalEndPoint!;
        }
        catch (SocketException failure)
        {
            throw new StartRefusedException(
                failure.SocketErrorCode == SocketError.AddressAlreadyInUse
                    ? $"The port of StreamCoord:{key}, {endpoint}, is in use by another process. "
                        + $"Stop that process, or set the key to another port."
                    : $"StreamCoord:{key} is '{endpoint}': the silo cannot listen there ({failure.SocketErrorCode}). "
                        + $"Use an address of this machine and a port that this user may open."
            );
        }
    }

    /// <summary>
    /// Returns what a listener binds. Clients name a default endpoint as <c>localhost</c>, which many machines also resolve to ::1, and
    /// kcat and zkCli give up when they try that first. So such a listener also binds ::1, if the machine has it and the port is free.
    /// </summary>
    public static IPEndPoint[] WithLocalhost(IPEndPoint endpoint, IPEndPoint byDefault) =>
        endpoint.Equals(byDefault) && new IPEndPoint(IPAddress.IPv6Loopback, endpoint.Port) is var other && IsFree(other)
            ? [endpoint, other]
            : [endpoint];

    /// <summary>Whether the endpoint can be bound now.</summary>
    public static bool IsFree(IPEndPoint endpoint)
    {
        try
        {
            Choose("", endpoint);
            return true;
        }
        catch (StartRefusedException)
        {
            return false;
        }
    }

    /// <summary>Whether startup failed because another process took a port after <see cref="Choose"/> checked it.</summary>
    public static bool IsTaken(Exception failure) =>
        failure is SocketException { SocketErrorCode: SocketError.AddressAlreadyInUse }
        || (failure.InnerException is { } inner && IsTaken(inner));
}
