using Microsoft.Extensions.Logging;
using StreamCoord.Events;
using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Replicas;
using StreamCoord.Grains.Security;
using StreamCoord.Grains.Topics;
using StreamCoord.Grains.ZNodes.Copies;
using StreamCoord.Groups;
using StreamCoord.Mirrors;
using StreamCoord.Schemas;
using StreamCoord.Schemas.Registry;
using StreamCoord.Security;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Mirrors;

/// <summary>The silo services that mirrors use. Immutable.</summary>
internal sealed record MirrorServices(
    ServiceTree Tree,
    SourceSecrets Secrets,
    RemoteClusters Remotes,
    IClusterStore Cluster,
    IGrainFactory Grains,
    IClusterNodes Nodes,
    ClusterIdentity Identity,
    ReplicaRegistry Replicas,
    ReplicaConfigs Configs,
    ITopicNames Names,
    DeletedTopicStore Deleted,
    BrokerSettingsInForce Settings,
    ISecurityStore Security,
    GroupOptions Groups,
    SchemaOptions Schemas,
    ISchemaRegistry Registry,
    MirrorMetrics Metrics,
    IEventLog Events,
    TimeProvider Time,
    Attempts Attempts,
    ILogger<MirrorServices> Logger,
    IZNodeMirrors ZNodes,
    CopyCalls Copies,
    ReturningAcls Acls
)
{
    public TopicSelection SelectionOf(MirrorSettings settings) => new(settings, Schemas.Topic);

    public async Task<string[]> ListDirectoriesAsync() =>
        [.. (await Cluster.ListDirectoriesAsync()).Append(Identity.Replica).Select(each => $"{each.Incarnation.Value:n}").Distinct()];
}
