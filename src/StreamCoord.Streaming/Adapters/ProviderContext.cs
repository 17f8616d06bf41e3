using Microsoft.Extensions.Logging;
using StreamCoord.Streaming.News;

namespace StreamCoord.Streaming.Adapters;

/// <summary>The services shared by a stream provider's components in one process. Immutable.</summary>
/// <param name="Name">The provider's name.</param>
/// <param name="Options">The provider's options.</param>
/// <param name="Client">The StreamCoord client.</param>
/// <param name="Grains">The grain factory of the application's cluster.</param>
/// <param name="Time">The clock.</param>
/// <param name="Logger">The logger.</param>
internal sealed record ProviderContext(
    string Name,
    StreamCoordStreamOptions Options,
    StreamCoordClient Client,
    IGrainFactory Grains,
    TimeProvider Time,
    ILogger Logger
)
{
    /// <summary>Maps streams to partitions and queues.</summary>
    public TopicQueues Queues { get; } = new(Name, Options);

    /// <summary>Creates and validates the topics.</summary>
    public TopicSetup Topics { get; } = new(Client, Options);

    /// <summary>The consumer group that stores the checkpoints.</summary>
    public string GroupId => Options.GroupId ?? Name;

    /// <summary>The mailboxes of the queues that a new subscriber of a stream may have to read.</summary>
    /// <exception cref="ArgumentException">The provider does not serve the stream.</exception>
    public IQueueNewsGrain[] NewsOf(StreamId stream) => Array.ConvertAll(Queues.LikelyPartitionsOf(stream), NewsOf);

    /// <summary>The mailbox of a partition's queue.</summary>
    public IQueueNewsGrain NewsOf(TopicPartition partition) => Grains.GetGrain<IQueueNewsGrain>($"{Name}/{partition}");
}
