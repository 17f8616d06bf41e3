using StreamCoord.Log;
using StreamCoord.Partitions;
using StreamCoord.Replication;

namespace StreamCoord.Grains.Replicas;

/// <summary>
/// Batches that a leader has read for one follower, and that others can get too. Their memory returns to the pool when every share has been
/// disposed. Thread-safe.
/// </summary>
internal sealed class SharedRead
{
    // A leader never truncates its log, so the batches are current for as long as the term lasts.
    private readonly LeaderReplica _term;
    private readonly Offset _from;
    private readonly SharedRecords<ReplicaRead> _records;

    private SharedRead(LeaderReplica term, Offset from, ReplicaRead read) => (_term, _from, _records) = (term, from, new(read.Data, read));

    /// <summary>Takes over a read, and replaces it with the first share.</summary>
    public static SharedRead Begin(LeaderReplica term, Offset from, ref ReplicaRead read)
    {
        var shared = new SharedRead(term, from, read);
        read = shared.TryShare(term, from, int.MaxValue)!;
        return shared;
    }

    /// <summary>Returns null if these are not the batches asked for, or if all shares have been disposed.</summary>
    public ReplicaRead? TryShare(LeaderReplica term, Offset from, int bytesMax) =>
        term == _term && from == _from && _records.TryShare(bytesMax) is var (data, read) ? read with { Data = data } : null;
}
