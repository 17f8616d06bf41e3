using System.Buffers;
using StreamCoord.Log;
using StreamCoord.Partitions;
using StreamCoord.Replication;

namespace StreamCoord.Grains.Replicas;

/// <summary>
/// Batches that a leader has read for one follower, and that others can get too. Their memory returns to the pool when every share has been
/// disposed. Thread-safe.
/// </summary>
internal sealed class SharedRead : IMemoryOwner<byte>
{
    // A leader never truncates its log, so the batches are current for as long as the term lasts.
    private readonly LeaderReplica _term;
    private readonly Offset _from;

    // Guards the two fields below.
    private readonly Lock _lock = new();
    private ReplicaRead? _read;
    private int _shareCount;

    private SharedRead(LeaderReplica term, Offset from, ReplicaRead read) => (_term, _from, _read) = (term, from, read);

    Memory<byte> IMemoryOwner<byte>.Memory => _read!.Data.Bytes;

    /// <summary>Takes over a read, and replaces it with the first share.</summary>
    public static SharedRead Begin(LeaderReplica term, Offset from, ref ReplicaRead read)
    {
        var shared = new SharedRead(term, from, read);
        read = shared.TryShare(term, from, int.MaxValue)!;
        return shared;
    }

    /// <summary>Returns null if these are not the batches asked for, or if all shares have been disposed.</summary>
    public ReplicaRead? TryShare(LeaderReplica term, Offset from, int bytesMax)
    {
        lock (_lock)
        {
            if (_read is null || term != _term || from != _from || _read.Data.Bytes.Length > bytesMax)
            {
                return null;
            }
            _shareCount++;
            return _read with { Data = new RecordData(this, _read.Data.Bytes.Length) };
        }
    }

    // Called once by each share.
    void IDisposable.Dispose()
    {
        lock (_lock)
        {
            if (--_shareCount == 0)
            {
                _read!.Data.Dispose();
                _read = null;
            }
        }
    }
}
