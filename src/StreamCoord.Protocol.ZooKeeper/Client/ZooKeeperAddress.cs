using System.Globalization;

namespace StreamCoord.Protocol.ZooKeeper.Client;

/// <summary>The address of a ZooKeeper server. Immutable.</summary>
/// <param name="Host">A name or an address.</param>
/// <param name="Port">The client port.</param>
public sealed record ZooKeeperAddress(string Host, int Port)
{
    private const int DefaultPort = 2181;

    /// <inheritdoc/>
    public override string ToString() =>
        string.Create(CultureInfo.InvariantCulture, $"{(Host.Contains(':', StringComparison.Ordinal) ? $"[{Host}]" : Host)}:{Port}");

    /// <summary>Parses host:port, or returns null. The default port is 2181.</summary>
    public static ZooKeeperAddress? TryParse(string server) =>
        Uri.TryCreate($"zookeeper://{server}", UriKind.Absolute, out Uri? url)
        && url.Host.Length > 0
        && url.AbsolutePath is ("" or "/")
        && url.UserInfo.Length == 0
        && !server.EndsWith('/')
            ? new ZooKeeperAddress(url.Host.Trim('[', ']'), url.Port > 0 ? url.Port : DefaultPort)
            : null;
}
