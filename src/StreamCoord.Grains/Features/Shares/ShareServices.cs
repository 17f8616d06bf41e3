using Microsoft.Extensions.Logging;
using StreamCoord.Grains.Groups;
using StreamCoord.Grains.Replicas;

namespace StreamCoord.Grains.Shares;

/// <summary>The silo services that share partitions use. Immutable.</summary>
internal sealed record ShareServices(
    ShareRoutes Routes,
    GroupConfigStore Configs,
    DeadLetterTopics DeadLetters,
    ReplicaRegistry Replicas,
    ShareMetrics Metrics,
    IGrainFactory Grains,
    TimeProvider Time,
    ILogger<ShareServices> Logger
);
