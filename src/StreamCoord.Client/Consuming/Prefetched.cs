using StreamCoord.Partitions;

namespace StreamCoord.Client.Consuming;

/// <summary>The data or error of one fetch from a partition. Owns the memory.</summary>
/// <param name="Data">Whole batches.</param>
/// <param name="Aborted">The aborted transactions with records in these batches.</param>
/// <param name="Failure">The error that ended fetching; null if there are batches.</param>
internal sealed record Prefetched(RecordData Data, IReadOnlyList<AbortedTransaction> Aborted, StreamCoordException? Failure = null)
{
    /// <summary>The offset that the position was reset to before this fetch; <see cref="Offset.None"/> if there was no reset.</summary>
    public Offset ResetTo { get; init; } = Offset.None;

    /// <summary>The partition's last stable offset when the batches were fetched.</summary>
    public Offset LastStable { get; init; } = new(long.MaxValue);

    /// <summary>The topic that the batches are from.</summary>
    public TopicId? TopicId { get; init; }

    /// <summary>The prefetch memory used, in bytes.</summary>
    public int SizeBytes { get; } = Data.Bytes.Length;

    /// <summary>True once the app may hold records that refer to the memory.</summary>
    public bool IsKept { get; init; }

    /// <summary>Returns the memory to its pool, unless the app may still use it. Inside a silo, another fetch would reuse it.</summary>
    public void Release()
    {
        if (!IsKept)
        {
            Data.Dispose();
        }
    }
}
