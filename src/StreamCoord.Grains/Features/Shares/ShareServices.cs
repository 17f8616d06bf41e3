using Microsoft.Extensions.Logging;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Replicas;

namespace StreamCoord.Grains.Shares;

/// <summary>The silo services that share partitions use. Immutable.</summary>
internal sealed record ShareServices(
    IShareStore Store,
    DeadLetterTopics DeadLetters,
    ReplicaRegistry Replicas,
    ShareMetrics Metrics,
    IGrainFactory Grains,
    TimeProvider Time,
    Attempts Attempts,
    ILogger<ShareServices> Logger
);
