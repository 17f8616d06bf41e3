using StreamCoord.Client;

namespace StreamCoord.Grains;

/// <summary>
/// One ordered log of a topic. Each record has an offset, which counts up from 0. Key: the topic's name, a slash and the partition's
/// number, as <see cref="StreamCoordGrains.GetPartition(IGrainFactory, string, int)"/> builds it.
/// </summary>
/// <remarks>A refused call throws <see cref="StreamCoordException"/>.</remarks>
[Alias("StreamCoord.IPartition")]
public interface IPartition : IGrainWithStringKey
{
    /// <summary>Returns the next committed records. Reading removes nothing.</summary>
    /// <param name="offset">The first offset wanted. If retention has deleted it, the page starts at the oldest record.</param>
    /// <param name="countMax">The most records to return. A page also ends after about a megabyte.</param>
    /// <param name="wait">How long to wait if there is no record yet; at most 10 seconds.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    [Alias("Consume")]
    Task<RecordPage> Consume(long offset, int countMax = 10_000, TimeSpan wait = default, CancellationToken cancellationToken = default);

    /// <summary>Returns the offset after the last committed record. Consume from there to get only new records.</summary>
    [Alias("GetEnd")]
    Task<long> GetEnd(CancellationToken cancellationToken = default);

    /// <summary>Stores durably where a group of readers continues in this partition.</summary>
    /// <param name="group">Any name. The commit is refused while other clients are members of a consumer group with that name.</param>
    /// <param name="offset">The next offset to read, such as <see cref="RecordPage.Next"/>.</param>
    /// <param name="cancellationToken">Cancels the wait. The offset may still be stored.</param>
    [Alias("Commit"), SentOnce]
    Task Commit(string group, long offset, CancellationToken cancellationToken = default);

    /// <summary>Returns the offset that a group has committed for this partition, or null if it has none.</summary>
    [Alias("GetCommitted")]
    Task<long?> GetCommitted(string group, CancellationToken cancellationToken = default);
}
