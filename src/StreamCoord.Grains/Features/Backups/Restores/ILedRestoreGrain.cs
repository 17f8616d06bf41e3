using StreamCoord.Grains.Cluster;
using StreamCoord.Partitions;

namespace StreamCoord.Grains.Backups;

/// <summary>
/// Writes one partition of a restore, on its leader. Calls can be repeated, and return null once they are committed. Key:
/// <see cref="NodeKey"/> of the node and the partition.
/// </summary>
[Alias("StreamCoord.ILedRestoreGrain")]
internal interface ILedRestoreGrain : IGrainWithStringKey
{
    /// <summary>Appends the batches that the log lacks, if it has reached <paramref name="from"/>.</summary>
    [Alias("Append")]
    Task<RestoreRefusal?> Append(TopicId topicId, Offset from, RecordData batches);

    /// <summary>Sets the start offset and ends the open transactions, if the log has reached <paramref name="end"/>.</summary>
    [Alias("Seal")]
    Task<RestoreRefusal?> Seal(TopicId topicId, Offset start, Offset end, long[] committed);
}

/// <summary>Why a leader did not complete a step of a restore.</summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.RestoreRefusal")]
internal sealed record RestoreRefusal([property: Id(0)] ErrorCode Error, [property: Id(1)] string Message);
