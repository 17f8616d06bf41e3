using StreamCoord.Log.Producers;
using StreamCoord.Log.Reading;
using StreamCoord.Log.Tiering;
using StreamCoord.Partitions;

namespace StreamCoord.Log.Keys;

/// <summary>Reads a log by key, if its topic has a key index. Thread-safe; callers never block on disk I/O.</summary>
public sealed class PartitionKeys
{
    private readonly LogContext _context;
    private readonly LogPositions _positions;
    private readonly LogHealth _health;
    private readonly LogTier _tier;
    private readonly LogFiles _files;
    private readonly LogReads _reads;

    // The offset after the last append that was acknowledged before its commit. Written by the log writer; volatile.
    private long _acknowledgedEnd;

    // The downloads for conditions, of which one set runs at a time. Used under the log's lock.
    private Task _downloading = Task.CompletedTask;

    internal PartitionKeys(
        LogContext context,
        LogSettings settings,
        LogPositions positions,
        LogHealth health,
        LogTier tier,
        LogFiles files,
        LogReads reads
    )
    {
        (_context, _positions, _health, _tier, _files, _reads) = (context, positions, health, tier, files, reads);
        Indexer = new KeyIndexer(context, settings, positions, tier, files, new LogScanner(positions, tier, reads));
        Conditions = new ConditionCheck(context, health, this);
    }

    /// <summary>Why the index cannot be completed, or null. Memory only.</summary>
    public string? Obstacle => Indexer.Obstacle;

    internal KeyIndexer Indexer { get; }

    internal ConditionCheck Conditions { get; }

    /// <summary>
    /// Answers a request from the committed records, once all acknowledged ones are committed. It also returns the undecided transactions
    /// whose records it passed over, because their producers may already know that they will commit.
    /// </summary>
    /// <param name="request">A request within its limits.</param>
    /// <param name="cancellationToken">Ends the wait for a commit.</param>
    public async Task<(KeysReply Reply, IReadOnlyCollection<UndecidedTransaction> Skipped)> ReadAsync(
        KeysRequest request,
        CancellationToken cancellationToken
    )
    {
        var acknowledged = new Offset(Volatile.Read(ref _acknowledgedEnd));
        while (Offset.Min(acknowledged, _positions.End) is var end && _positions.HighWatermark < end)
        {
            await _reads.WaitForRecordsAsync(end + -1, cancellationToken).ConfigureAwait(false);
        }
        _context.Metrics.KeysRead(request.Queries.Count);
        while (true)
        {
            using var read = new KeysRead(_context, _positions, _health, request);
            if (await CompleteAsync(read).ConfigureAwait(false) is { } refusal)
            {
                return (refusal, []);
            }
            if (!read.IsOutdated)
            {
                return (read.Reply, read.Skipped);
            }
        }
    }

    /// <summary>True once the transaction's marker is committed. Memory only.</summary>
    public bool IsDecided(UndecidedTransaction transaction) =>
        !_positions.ReadCommitted().Undecided.Any(undecided => undecided.From == transaction.From);

    /// <summary>Completes when <see cref="IsDecided"/> is true.</summary>
    public async Task WaitUntilDecidedAsync(UndecidedTransaction transaction, CancellationToken cancellationToken)
    {
        while (_positions.HighWatermark is var seen && !IsDecided(transaction))
        {
            await _reads.WaitForRecordsAsync(seen, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Opens the index, and describes it.</summary>
    public Task<KeyIndexDescription> DescribeAsync() =>
        _context.Io.Reads.RunAsync(() =>
        {
            using (_files.Writer.Enter())
            {
                KeyIndex? index = Indexer.Open(_files.EnsureOpen());
                long sizeBytes = index?.Runs.Sum(run => run.SizeBytes) ?? 0;
                return new KeyIndexDescription(ErrorCode.None, Obstacle, Indexer.LagOffsets, index?.CountEntries() ?? 0, sizeBytes);
            }
        });

    /// <summary>Notes that the producer of the records below an offset does not wait for their commit.</summary>
    internal void NoteAcknowledged(Offset end) => Volatile.Write(ref _acknowledgedEnd, Math.Max(_acknowledgedEnd, end.Value));

    /// <summary>Starts to fill <see cref="TieredKeys"/> for some keys, unless that is in progress. Requires the log's lock.</summary>
    internal void Download(List<ReadOnlyMemory<byte>> keys)
    {
        if (_downloading.IsCompleted)
        {
            _downloading = Task.WhenAny(DownloadAsync(keys));
        }
    }

    // A failure is left to the producer's retry.
    private async Task DownloadAsync(List<ReadOnlyMemory<byte>> keys)
    {
        const int Concurrency = 16;
        foreach (ReadOnlyMemory<byte>[] some in keys.Chunk(Concurrency))
        {
            await Task.WhenAll(some.Select(ReadLastAsync)).ConfigureAwait(false);
        }

        async Task ReadLastAsync(ReadOnlyMemory<byte> key)
        {
            using var read = new KeysRead(_context, _positions, _health, new KeysRequest([KeyQuery.Latest(key)])) { IsUnbounded = true };
            await CompleteAsync(read).ConfigureAwait(false);
        }
    }

    // Returns null once the read has its reply.
    private async Task<KeysReply?> CompleteAsync(KeysRead read)
    {
        while (true)
        {
            (bool isDone, KeysReply? refusal) = await _context.Io.Reads.RunAsync(() => Continue(read)).ConfigureAwait(false);
            if (isDone)
            {
                return refusal;
            }
            Offset offset = read.Cursor!.Candidate;
            RemoteRead remote = await _tier.Remote.ReadAsync(offset, offset + 1, maxBytes: 1, int.MaxValue).ConfigureAwait(false);
            if (remote.Error is not (ErrorCode.None or ErrorCode.OffsetOutOfRange))
            {
                return KeysReply.Refused(remote.Error, remote.Message!);
            }
            read.Cursor.Supply(remote);
        }
    }

    private (bool IsDone, KeysReply? Refusal) Continue(KeysRead read)
    {
        while (true)
        {
            if (FindIndex() is not { IsComplete: true } index)
            {
                return (true, KeysReply.Refused(ErrorCode.OffsetNotAvailable, Indexer.DescribeWait()));
            }
            try
            {
                return (read.Run(index), null);
            }
            catch (DamagedRunException damage)
            {
                Indexer.Repair(damage);
                return (true, KeysReply.Refused(ErrorCode.OffsetNotAvailable, damage.Message));
            }
            catch (DamagedLogException damage)
            {
                return (true, KeysReply.Refused(ErrorCode.CorruptMessage, damage.Message));
            }
            catch (ObjectDisposedException) when (index.IsDisposed)
            {
                // The log was closed meanwhile, and is opened again.
            }
        }
    }

    // Avoids the log's lock, which the writer holds while it flushes.
    private KeyIndex? FindIndex()
    {
        if (_files.UseIfOpen()?.Keys is { IsComplete: true, IsDisposed: false } ready)
        {
            return ready;
        }
        using (_files.Writer.Enter())
        {
            return Indexer.Open(_files.EnsureOpen());
        }
    }
}
