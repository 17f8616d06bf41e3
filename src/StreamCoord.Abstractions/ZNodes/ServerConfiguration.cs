using System.Globalization;
using System.Text;

namespace StreamCoord.ZNodes;

/// <summary>
/// The content of <c>/zookeeper/config</c> in ZooKeeper's ensemble format: one line per server, and a version. Clients such as Curator
/// watch it. Immutable.
/// </summary>
internal sealed class ServerConfiguration
{
    /// <summary>The znode's path.</summary>
    public const string Path = "/zookeeper/config";

    private const string ServerKey = "server.";
    private const string VersionKey = "version=";

    private readonly SortedDictionary<int, string> _servers;

    private ServerConfiguration(SortedDictionary<int, string> servers) => _servers = servers;

    /// <summary>Parses the configuration, ignoring all but the server lines.</summary>
    public static ServerConfiguration Parse(ReadOnlySpan<byte> data)
    {
        var servers = new SortedDictionary<int, string>();
        foreach (string line in Encoding.UTF8.GetString(data).Split('\n'))
        {
            int at = line.IndexOf('=', StringComparison.Ordinal);
            if (
                line.StartsWith(ServerKey, StringComparison.Ordinal)
                && at > 0
                && int.TryParse(
                    line.AsSpan(ServerKey.Length, at - ServerKey.Length),
                    NumberStyles.None,
                    CultureInfo.InvariantCulture,
                    out int number
                )
            )
            {
                servers[number] = line[(at + 1)..];
            }
        }
        return new ServerConfiguration(servers);
    }

    /// <summary>A node's entry, such as <c>host:2888:3888:participant;host:2181</c>; null if it is not listed.</summary>
    public string? Find(NodeId node) => _servers.GetValueOrDefault(node.Value);

    /// <summary>Returns a copy with a node's entry added or replaced.</summary>
    public ServerConfiguration With(NodeId node, string server) =>
        new(new SortedDictionary<int, string>(_servers) { [node.Value] = server });

    /// <summary>Returns a copy without a node's entry.</summary>
    public ServerConfiguration Without(NodeId node)
    {
        var servers = new SortedDictionary<int, string>(_servers);
        servers.Remove(node.Value);
        return new ServerConfiguration(servers);
    }

    /// <summary>Serializes the configuration, ordered by server id.</summary>
    /// <param name="version">The version that clients use to detect changes: the newest zxid before this write.</param>
    public byte[] Write(Zxid version)
    {
        var text = new StringBuilder();
        foreach ((int number, string server) in _servers)
        {
            text.Append(CultureInfo.InvariantCulture, $"{ServerKey}{number}={server}\n");
        }
        return Encoding.UTF8.GetBytes(text.Append(CultureInfo.InvariantCulture, $"{VersionKey}{version.Value:x}").ToString());
    }
}
