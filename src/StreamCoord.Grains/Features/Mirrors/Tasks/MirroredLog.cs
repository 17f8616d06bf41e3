using StreamCoord.Grains.Partitions;
using StreamCoord.Grains.Replicas;
using StreamCoord.Log;
using StreamCoord.Mirrors;
using StreamCoord.Partitions;
using StreamCoord.Records;

namespace StreamCoord.Grains.Mirrors;

/// <summary>A mirrored partition's log, in one epoch of this silo's leadership. Methods throw <see cref="MirrorException"/>.</summary>
internal sealed record MirroredLog(TopicPartition Name, LeaderTerm Term)
{
    public PartitionLog Log => Term.Log;

    /// <summary>The source's start, as far as <see cref="FollowStartAsync"/> has applied it.</summary>
    public Offset FollowedStart => Term.Settings.IsProtected ? Offset.Max(Log.StartOffset, Log.Maintenance.ExpiresBelow) : Log.StartOffset;

    /// <summary>Queues the batches before it returns, and completes when they are committed.</summary>
    public async Task AppendAsync(Memory<byte> batches, Offset end)
    {
        AppendReply reply = Term.CheckAppend() is var (error, message)
            ? AppendReply.Refused(error, message)
            : await Log.Appends.AppendMirroredAsync(batches, end, Term.Epoch);
        MirrorException.ThrowIfFailed(reply.Error, reply.Message);
    }

    /// <summary>Reads the first batch that ends after an offset. The caller disposes it.</summary>
    public async Task<RecordData> ReadBatchAsync(Offset offset)
    {
        if (offset < Log.LocalStartOffset)
        {
            FetchReply remote = await Log.Reads.ReadAsync(offset, 1);
            MirrorException.ThrowIfFailed(remote.Error, remote.Message);
            return remote.Data;
        }
        ReplicaRead read = await Log.Reads.ReadForReplicaAsync(offset, 1);
        MirrorException.ThrowIfFailed(read.Error, $"Offset {offset} cannot be read here: {read.Error.WireName()}.");
        return read.Data;
    }

    /// <summary>
    /// Aborts the open transactions, which no coordinator here would end, and clears the producer state, because this cluster hands out the
    /// same producer ids. Idempotent. Returns the number of transactions.
    /// Those of the <paramref name="committed"/> producers are committed.
    /// </summary>
    public async Task<int> SealAsync(long nowMs, params long[] committed)
    {
        Offset end = Log.EndOffset;
        if (end == Offset.Zero)
        {
            return 0;
        }
        using RecordData last = end > Log.LocalStartOffset ? await ReadBatchAsync(end + -1) : RecordData.Empty;
        if (!last.Bytes.IsEmpty && MirrorBatches.IsProducerReset(last.Bytes.Span))
        {
            return 0;
        }
        using var batches = new PooledBuffer();
        int ended = 0;
        foreach (
            ProducerDescription open in (await Log.Lookups.ReadProducersAsync()).Where(each => each.OpenTransactionFrom != Offset.None)
        )
        {
            var outcome = new TransactionMarker(IsCommit: committed.Contains(open.ProducerId), open.CoordinatorEpoch);
            using RecordData marker = outcome.ToBatch(open.ProducerId, open.Epoch, nowMs);
            BatchPatch.SetBaseOffset(marker.Bytes.Span, end + ended++);
            batches.Write(marker.Bytes.Span);
        }
        MirrorBatches.WriteProducerReset(end + ended, nowMs, batches);
        await AppendAsync(batches.WrittenMemory, end);
        return ended;
    }

    /// <summary>
    /// Deletes all records, and continues at a later offset. The markers of open transactions may be among those skipped.
    /// </summary>
    public async Task SkipToAsync(Offset start, long nowMs)
    {
        // Read before the check. After the term, the log may have grown by the records that the next leader has copied.
        Offset end = Log.EndOffset;
        if (Term.HasEnded || Log.Epoch != Term.Epoch)
        {
            throw new MirrorException(ErrorCode.NotLeaderOrFollower, $"This node does not lead {Name} anymore.");
        }
        // Deleted first, because the reset would let the records of open transactions count as committed.
        string action = $"continue at offset {start}, because the source has deleted the records that follow the copy";
        if (await RecordRemoval.TryRaiseStartAsync(Name.Topic, Term, end, action) is { } refusal)
        {
            throw new MirrorException(ErrorCode.PolicyViolation, refusal);
        }
        if (Log.StartOffset < end)
        {
            throw new MirrorException(ErrorCode.NotEnoughReplicas, "Waiting for the replicas here.");
        }
        using var reset = new PooledBuffer();
        MirrorBatches.WriteProducerReset(start + -1, nowMs, reset);
        await AppendAsync(reset.WrittenMemory, end);
        await RecordRemoval.BeginCopyAtAsync(Term, start);
    }

    /// <summary>
    /// Deletes what the source has deleted. A protected topic keeps that until its own retention ends. Unfinished jobs stay as in any other
    /// topic: until they are finished, or beyond that retention up to their queue's limit.
    /// </summary>
    public async Task FollowStartAsync(Offset start)
    {
        bool isKept = await RecordRemoval.RaiseStartIfUnneededAsync(Term, start);
        Log.Maintenance.ExpiresBelow = isKept ? start : Offset.Zero;
    }
}
