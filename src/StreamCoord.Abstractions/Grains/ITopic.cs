using StreamCoord.Client;

namespace StreamCoord.Grains;

/// <summary>A named stream of records, divided into <see cref="IPartition">partitions</see>. Key: the topic's name.</summary>
/// <remarks>A refused call throws <see cref="StreamCoordException"/>. Await a call before the next if their order matters.</remarks>
[Alias("StreamCoord.ITopic")]
public interface ITopic : IGrainWithStringKey
{
    /// <summary>Creates the topic. Returns false, and changes nothing, if it exists already.</summary>
    /// <param name="partitionCount">The number of partitions; null for the cluster's default.</param>
    /// <param name="configs">Topic configurations, such as <c>retention.ms</c>.</param>
    /// <param name="cancellationToken">Cancels the wait. The topic may still be created.</param>
    [Alias("Create"), SentOnce]
    Task<bool> Create(
        int? partitionCount = null,
        IReadOnlyDictionary<string, string>? configs = null,
        CancellationToken cancellationToken = default
    );

    /// <summary>Returns the number of partitions. They are numbered from 0.</summary>
    [Alias("GetPartitionCount")]
    Task<int> GetPartitionCount(CancellationToken cancellationToken = default);

    /// <summary>Stores a record durably, and returns where. A missing topic is created if the cluster allows that.</summary>
    /// <exception cref="DeliveryFailedException">The record was refused, or the outcome is unknown.</exception>
    [Alias("Produce"), SentOnce]
    Task<RecordPosition> Produce(TopicRecord record, CancellationToken cancellationToken = default);

    /// <summary>Stores records durably, and returns the position of each. The records of one partition keep their order.</summary>
    /// <exception cref="DeliveryFailedException">Not all were stored. Each partition may have the first of its records.</exception>
    [Alias("ProduceAll"), SentOnce]
    Task<IReadOnlyList<RecordPosition>> ProduceAll(IReadOnlyList<TopicRecord> records, CancellationToken cancellationToken = default);
}
