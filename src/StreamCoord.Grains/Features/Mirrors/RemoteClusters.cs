using StreamCoord.Mirrors;
using StreamCoord.Protocol.Kafka.Client;
using StreamCoord.Security;

namespace StreamCoord.Grains.Mirrors;

/// <summary>Creates this silo's clients for other clusters. Thread-safe.</summary>
internal class RemoteClusters(KerberosInitiatorFactory initiators, TimeProvider time)
{
    /// <summary>Checks the settings, without connecting. The caller owns the result.</summary>
    public virtual KafkaCluster Open(MirrorSource access, ClusterRole role) => new(access, role, time, initiators);
}
