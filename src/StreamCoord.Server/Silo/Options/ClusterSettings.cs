using System.Buffers.Text;
using System.Net;

namespace StreamCoord.Silo.Options;

/// <summary>Which cluster the silo belongs to. Immutable; a change needs a restart.</summary>
internal sealed class ClusterSettings
{
    /// <summary>The length of a cluster id in characters: 16 bytes in base64.</summary>
    public const int ClusterIdLength = 22;

    public const string NodesKey = "Cluster:Nodes";
    public const string EndpointKey = "Cluster:Endpoint";

    private const int DefaultPort = 11110;

    /// <summary>
    /// <c>Cluster:Nodes</c>: the silos of a cluster without a database. A name may have several addresses. Changes the defaults to
    /// listeners on this machine's address in the cluster, three replicas and min.insync.replicas=2.
    /// </summary>
    /// <value>None.</value>
    public IReadOnlyList<DnsEndPoint> Nodes { get; init; } = [];

    /// <summary><c>Cluster:Endpoint</c>: the quorum listener, secured by Orleans:Security.</summary>
    /// <value>This silo's entry in Cluster:Nodes. The default port is 11110.</value>
    public IPEndPoint? Endpoint { get; init; }

    /// <summary><c>Cluster:Voters</c>: the cluster keeps at least this many voters. Further silos are observers.</summary>
    /// <value>3, of which one may fail. Of five, two may fail.</value>
    public int Voters { get; init; } = 3;

    /// <summary>
    /// <c>Cluster:RestartWaitMs</c>: a restarted silo compares its part of the quorum with the other voters, in case its data directory is
    /// an older copy. This is how long it waits for the last of them once a majority runs, unless their data looks stale. With 0, it
    /// does not compare.
    /// </summary>
    /// <value>10,000, which covers silos that start together. A restart with one voter missing takes this much longer.</value>
    public int RestartWaitMs { get; init; } = 10_000;

    /// <summary>
    /// <c>Cluster:MoveTo</c>: moves the cluster's state at startup, unless it has already moved. Needs both Cluster:Nodes and
    /// Cluster:ConnectionString.
    /// </summary>
    /// <value>None.</value>
    public ClusterMove MoveTo { get; init; }

    /// <summary><c>Cluster:ClusterId</c>: Kafka's <c>cluster.id</c>. 22 characters of URL-safe base64.</summary>
    /// <value>
    /// None: uses the cluster's id. A new cluster generates one, which each silo stores in its data directory.
    /// </value>
    public string? ClusterId { get; init; }

    /// <summary><c>Cluster:ConnectionString</c>: the cluster's shared PostgreSQL database.</summary>
    /// <value>None: the silo uses Cluster:Nodes, or runs standalone with an SQLite file in its data directory.</value>
    public string? ConnectionString { get; init; }

    /// <summary>
    /// <c>Cluster:ProbeTimeoutMs</c>: the timeout of liveness probes between silos. Use the same value on all silos; otherwise the longest
    /// applies.
    /// </summary>
    /// <value>
    /// 1,000: with three missed probes, a killed silo is declared dead within a few seconds, and a one-second GC or VM pause is tolerated.
    /// </value>
    public int ProbeTimeoutMs { get; init; } = 1_000;

    /// <summary><c>Cluster:MissedProbesMax</c>: consecutive missed probes before a silo is voted dead.</summary>
    /// <value>3.</value>
    public int MissedProbesMax { get; init; } = 3;

    /// <summary>How long a silo may be silent before the others vote against it.</summary>
    public TimeSpan FailureDetectionTime => TimeSpan.FromMilliseconds(ProbeTimeoutMs) * MissedProbesMax;

    public bool IsStandalone => ConnectionString is null && Nodes.Count == 0;

    public bool UsesQuorum => Nodes.Count > 0 && MoveTo != ClusterMove.PostgreSql;

    /// <summary>How many silos a new quorum needs. A single name stands for all of them.</summary>
    public int InitialVoters => Nodes.Count == 1 ? Voters : Math.Min(Voters, Nodes.Count);

    public static ClusterSettings Read(SettingsReader settings)
    {
        string? clusterId = settings.Text("Cluster:ClusterId", accepted: $"{ClusterIdLength} characters of URL-safe base64");
        if (clusterId is not null && !IsClusterId(clusterId))
        {
            throw SettingsReader.Refuse(
                "Cluster:ClusterId",
                clusterId,
                $"expected {ClusterIdLength} characters of a-z, A-Z, 0-9, '-' and '_', the base64 form of 16 bytes"
            );
        }
        var defaults = new ClusterSettings();
        var cluster = new ClusterSettings
        {
            Nodes = ReadNodes(settings),
            Endpoint = settings.OptionalEndpoint(EndpointKey),
            Voters = settings.Number("Cluster:Voters", defaults.Voters, 1, 7),
            RestartWaitMs = settings.Number("Cluster:RestartWaitMs", defaults.RestartWaitMs, 0, int.MaxValue),
            MoveTo = settings.Choice("Cluster:MoveTo", ClusterMove.None),
            ClusterId = clusterId,
            ConnectionString = settings.Text("Cluster:ConnectionString", accepted: "an Npgsql connection string"),
            ProbeTimeoutMs = settings.Number("Cluster:ProbeTimeoutMs", defaults.ProbeTimeoutMs, 100, 60_000),
            MissedProbesMax = settings.Number("Cluster:MissedProbesMax", defaults.MissedProbesMax, 1, 100),
        };
        if (cluster.Endpoint is { } endpoint)
        {
            ListenerOptions.RefuseWildcard(EndpointKey, endpoint);
        }
        return (cluster is { Nodes.Count: > 0, ConnectionString: not null }) == (cluster.MoveTo != ClusterMove.None)
            ? cluster
            : throw new StartRefusedException(
                $"A cluster uses either StreamCoord:{NodesKey} or StreamCoord:Cluster:ConnectionString. "
                    + "To move it from one to the other, set both, and StreamCoord:Cluster:MoveTo."
            );
    }

    /// <summary>Whether the text is a well-formed cluster id.</summary>
    public static bool IsClusterId(string text) => text.Length == ClusterIdLength && Base64Url.IsValid(text);

    /// <summary>A new random id.</summary>
    public static string NewClusterId() => Base64Url.EncodeToString(Guid.NewGuid().ToByteArray());

    private static DnsEndPoint[] ReadNodes(SettingsReader settings)
    {
        string text = settings.Text(NodesKey, accepted: "host[:port], separated by commas") ?? "";
        DnsEndPoint[] nodes = [.. text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries).Select(Parse)];
        return nodes.Distinct().Count() == nodes.Length && (nodes.Length > 0 || text.Length == 0)
            ? nodes
            : throw SettingsReader.Refuse(NodesKey, text, "list each silo once; silos on one host need different ports");

        DnsEndPoint Parse(string entry) =>
            Uri.TryCreate($"tcp://{entry}", UriKind.Absolute, out Uri? uri)
            && uri is { PathAndQuery: "/", UserInfo: "", IdnHost: not "", Port: not 0 }
                ? new DnsEndPoint(uri.IdnHost, uri.IsDefaultPort ? DefaultPort : uri.Port)
                : throw SettingsReader.Refuse(NodesKey, text, $"'{entry}' is not a host, host:port or [IPv6 address]:port");
    }
}
