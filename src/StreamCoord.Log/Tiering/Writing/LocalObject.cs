using StreamCoord.Log.Producers;
using StreamCoord.Partitions;
using StreamCoord.Records;

namespace StreamCoord.Log.Tiering;

/// <summary>Builds one object from a replica's disk. Owns the object's memory. Used once, by one caller.</summary>
internal sealed class LocalObject(PartitionLog log, TierOptions options, long expectedBytes) : IDisposable
{
    private const int ReadBytes = 1024 * 1024;

    private readonly ObjectBuilder _builder = new((int)Math.Min(options.ObjectBytes, expectedBytes));

    public LocalObject(PartitionLog log, long expectedBytes)
        : this(log, log.Tier.Remote.Tier.Options, expectedBytes) { }

    /// <summary>Sees a batch that fits into the object. Returns false to end the object before it.</summary>
    public delegate bool BatchTaker(in BatchHeader header, ReadOnlySpan<byte> batch);

    /// <summary>The leader epochs of its batches.</summary>
    public List<TierEpoch> Epochs { get; } = [];

    /// <summary>The producer state after its batches, as a snapshot file.</summary>
    public ReadOnlyMemory<byte> Producers { get; private set; }

    public void Dispose() => _builder.Dispose();

    /// <summary>Takes batches below a limit until the object is full, and advances the producers. Returns null if there are none.</summary>
    public async Task<(TierEntry Entry, ArraySegment<byte> Content)?> BuildAsync(Offset from, Offset limit, ProducerStates producers)
    {
        Offset next = await FillAsync(from, limit, ReadOwnAsync, (in header, batch) =>
        {
            if (header.NextOffset > limit)
            {
                return false;
            }
            _ = producers.Appended(header, batch);
            if (Epochs.Count == 0 || Epochs[^1].Epoch != header.LeaderEpoch.Value)
            {
                Epochs.Add(new TierEpoch(header.LeaderEpoch.Value, header.BaseOffset.Value));
            }
            return true;
        });
        if (next == from)
        {
            return null;
        }
        AbortedRange[] aborted = await log.Files.QueryAsync(open => LocalRanges.AbortedIn(open, from, next));
        producers.Expire(log.Context.Options.ProducerIdExpirationMs, log.Context.Now);
        producers.Undecided.ForgetBelow(next);
        byte[] snapshot = ProducerSnapshot.At(next, producers);
        Producers = snapshot;
        return _builder.Finish(new TierEntry("", from.Value, next.Value, 0, log.Context.NowMs, 0, 0), snapshot, aborted);
    }

    /// <summary>
    /// Takes the batches that a consumer would read, for a backup. A restored log rebuilds its producers and transactions from them, so the
    /// object has neither. Returns null if there are no batches.
    /// </summary>
    public async Task<(TierEntry Entry, ArraySegment<byte> Content)?> CopyAsync(Offset from, Offset limit, BatchTaker take) =>
        await FillAsync(from, limit, ReadCommittedAsync, take) is var next && next > from
            ? _builder.Finish(new TierEntry("", from.Value, next.Value, 0, 0, 0, 0), ProducerSnapshot.At(next, new()), [])
            : null;

    private async Task<RecordData> ReadOwnAsync(Offset from)
    {
        ReplicaRead chunk = await log.Reads.ReadForReplicaAsync(from, ReadBytes);
        return chunk.Damage is { } damage && _builder.SizeBytes == 0
            ? throw new TierException($"Offsets {damage.From} up to {damage.To} are damaged on this disk, and cannot be uploaded.")
            : chunk.Data;
    }

    private async Task<RecordData> ReadCommittedAsync(Offset from)
    {
        FetchReply reply = await log.Reads.ReadAsync(from, ReadBytes);
        return reply.Error != ErrorCode.None && _builder.SizeBytes == 0
            ? throw new IOException($"Offset {from} could not be read: {reply.Message ?? reply.Error.WireName()}")
            : reply.Data;
    }

    private async Task<Offset> FillAsync(Offset next, Offset limit, Func<Offset, Task<RecordData>> readAsync, BatchTaker take)
    {
        for (Offset read = Offset.None; next < limit && next > read; )
        {
            using RecordData data = await readAsync(read = next);
            for (
                var batches = new BatchSequence(data.Bytes.Span);
                batches.MoveNext(out BatchHeader header, out ReadOnlySpan<byte> batch);
                next = header.NextOffset
            )
            {
                if ((_builder.SizeBytes > 0 && _builder.SizeBytes + batch.Length > options.ObjectBytes) || !take(header, batch))
                {
                    return next;
                }
                _builder.Add(header, batch);
            }
        }
        return next;
    }
}
