using System.Buffers.Text;

namespace StreamCoord.Silo.Options;

/// <summary>Which cluster the silo belongs to. Immutable; a change needs a restart.</summary>
internal sealed class ClusterSettings
{
    /// <summary>The length of a cluster id in characters: 16 bytes in base64.</summary>
    public const int ClusterIdLength = 22;

    /// <summary><c>Cluster:ClusterId</c>: Kafka's <c>cluster.id</c>. 22 characters of URL-safe base64.</summary>
    /// <value>
    /// None: uses the database's id. If it has none, one is generated at first startup and stored in the database and the data directory.
    /// </value>
    public string? ClusterId { get; init; }

    /// <summary><c>Cluster:ConnectionString</c>: the cluster's shared PostgreSQL database.</summary>
    /// <value>None: the silo runs standalone, with an SQLite file in its data directory.</value>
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
        return new ClusterSettings
        {
            ClusterId = clusterId,
            ConnectionString = settings.Text("Cluster:ConnectionString", accepted: "an Npgsql connection string"),
            ProbeTimeoutMs = settings.Number("Cluster:ProbeTimeoutMs", defaults.ProbeTimeoutMs, 100, 60_000),
            MissedProbesMax = settings.Number("Cluster:MissedProbesMax", defaults.MissedProbesMax, 1, 100),
        };
    }

    /// <summary>Whether the text is a well-formed cluster id.</summary>
    public static bool IsClusterId(string text) => text.Length == ClusterIdLength && Base64Url.IsValid(text);

    /// <summary>A new random id.</summary>
    public static string NewClusterId() => Base64Url.EncodeToString(Guid.NewGuid().ToByteArray());
}
