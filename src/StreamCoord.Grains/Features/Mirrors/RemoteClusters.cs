using StreamCoord.Grains.Cluster;
using StreamCoord.Mirrors;
using StreamCoord.Protocol.Kafka.Client;
using StreamCoord.Security;

namespace StreamCoord.Grains.Mirrors;

/// <summary>Creates this silo's clients for other clusters, and knows which silos cannot log in there. Thread-safe.</summary>
internal sealed class RemoteClusters(
    KerberosInitiatorFactory initiators,
    IClusterNodes nodes,
    IClusterManifestProvider manifests,
    TimeProvider time
)
{
    public const string Capability = "streamcoord-mirror-kerberos-oauth";

    /// <summary>Checks the settings, without connecting. The caller owns the result.</summary>
    public KafkaCluster Open(MirrorSource access, ClusterRole role) => new(access, role, time, initiators);

    /// <summary>Returns why some silo cannot copy from this source, or null. An older silo drops the settings that it lacks.</summary>
    public string? FindObstacle(MirrorSource? source) =>
        source is { Kerberos: not null } or { OAuth: not null } && nodes.Without(manifests, Capability).ToArray() is [_, ..] older
            ? $"Node {string.Join(", ", older)} runs a version whose mirrors cannot log in with Kerberos or OAuth. Upgrade all silos."
            : null;
}
