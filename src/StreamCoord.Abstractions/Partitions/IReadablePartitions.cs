namespace StreamCoord.Partitions;

/// <summary>Lets this silo's gateways read local partitions without a grain call. Thread-safe.</summary>
internal interface IReadablePartitions
{
    /// <summary>Fetches like <see cref="IPartitionGrain.Fetch"/>, without waiting. Null if the partition is not readable here.</summary>
    Task<FetchReply>? TryFetch(TopicPartition partition, Offset from, int maxBytes, IsolationLevel isolation);

    /// <summary>
    /// Fetches without waiting. If the first batch exceeds <paramref name="batchBytesMax"/>, returns only its size
    /// (<see cref="FetchReply.NeededBytes"/>).
    /// </summary>
    Task<FetchReply>? TryFetch(TopicPartition partition, Offset from, int maxBytes, int batchBytesMax, IsolationLevel isolation) =>
        TryFetch(partition, from, maxBytes, isolation);

    /// <summary>The same, for a caller that copes with more.</summary>
    internal Task<FetchReply>? TryFetch(
        TopicPartition partition,
        Offset from,
        int maxBytes,
        int batchBytesMax,
        IsolationLevel isolation,
        ReadMode mode
    ) => TryFetch(partition, from, maxBytes, batchBytesMax, isolation);

    /// <summary>
    /// Fetches without reading the batches: the reply's data is <see cref="FileRecords"/>. Null if the fetch needs a regular read.
    /// </summary>
    FetchReply? TryLocate(TopicPartition partition, Offset from, int maxBytes, IsolationLevel isolation) => null;

    /// <summary>Starts the download that a fetch needs, and returns it. Null if the fetch would not wait for the tier.</summary>
    Task? TryDownload(TopicPartition partition, Offset from) => null;

    /// <summary>The partition's offset range. Null if the partition is not readable here.</summary>
    PartitionRange? TryGetRange(TopicPartition partition);

    /// <summary>
    /// Completes when records may be available above an offset, or the partition stops being readable here. Null if it is not readable now.
    /// </summary>
    Task? TryWait(TopicPartition partition, Offset above, IsolationLevel isolation, CancellationToken cancellationToken);
}
