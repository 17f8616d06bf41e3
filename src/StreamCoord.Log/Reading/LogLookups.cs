using StreamCoord.Log.Appending;
using StreamCoord.Log.Epochs;
using StreamCoord.Log.Producers;
using StreamCoord.Log.Tiering;
using StreamCoord.Partitions;
using StreamCoord.Records;

namespace StreamCoord.Log.Reading;

/// <summary>Finds offsets, times, epochs and producers in a log, and measures and verifies it. Thread-safe; does not block.</summary>
public sealed class LogLookups
{
    private readonly LogContext _context;
    private readonly LogSettings _settings;
    private readonly LogPositions _positions;
    private readonly LogTerm _term;
    private readonly LogHealth _health;
    private readonly LogTier _tier;
    private readonly LogFiles _files;
    private readonly LogReads _reads;

    internal LogLookups(
        LogContext context,
        LogSettings settings,
        LogPositions positions,
        LogTerm term,
        LogHealth health,
        LogTier tier,
        LogFiles files,
        LogReads reads
    ) =>
        (_context, _settings, _positions, _term, _health, _tier, _files, _reads) = (
            context,
            settings,
            positions,
            term,
            health,
            tier,
            files,
            reads
        );

    private TierSearch TierSearch => new(_context, _positions, _tier);

    /// <summary>Finds an offset by time; see <see cref="IPartitionGrain.FindOffset"/>.</summary>
    public Task<OffsetReply> FindOffsetAsync(long timestampMs, IsolationLevel isolation = IsolationLevel.ReadUncommitted) =>
        _tier.IsTiered || _tier.IsRemote(_positions.ReadableStart)
            ? TierSearch.FindOffsetAsync(timestampMs, isolation, FindLocalOffsetAsync)
            : FindLocalOffsetAsync(timestampMs, isolation);

    /// <summary>The timestamp of the first record at or after an offset, or -1. Does not count as a client's read.</summary>
    public Task<long> FindTimestampAsync(Offset from) =>
        _tier.IsRemote(from) ? TierSearch.FindTimestampAsync(from) : _context.Io.Reads.RunAsync(() => FindLocalTimestamp(from));

    /// <summary>Returns the leader epoch history.</summary>
    public Task<IReadOnlyList<EpochStart>> ReadEpochsAsync() => _context.Io.Reads.RunAsync(() => _files.EnsureOpen().Epochs.Entries);

    /// <summary>Returns the end offset of an epoch; see <see cref="LeaderEpochHistory.EndOf"/>.</summary>
    public async Task<EpochStart> FindEpochEndAsync(LeaderEpoch epoch)
    {
        EpochStart local = await _context.Io.Reads.RunAsync(() => _files.EnsureOpen().Epochs.EndOf(epoch, _positions.End, _term.Epoch));
        return _tier.Exists && _tier.IsRemote(local.StartOffset + -1) ? await TierSearch.FindEpochEndAsync(epoch, local) : local;
    }

    /// <summary>Returns the known idempotent producers, ordered by id.</summary>
    public Task<IReadOnlyList<ProducerDescription>> ReadProducersAsync() =>
        _context.Io.Appends.RunAsync<IReadOnlyList<ProducerDescription>>(_files.Demand.Prompt, () =>
        {
            using (_files.Writer.Enter())
            {
                return [.. _files.EnsureOpen().Producers.Producers.OrderBy(pair => pair.Key).Select(pair => pair.Value.Describe(pair.Key))];
            }
        });

    /// <summary>Returns the producer state at a local offset, for a replica that starts there.</summary>
    public Task<byte[]> SnapshotProducersAsync(Offset offset) =>
        _files.QueryAsync(log => ProducerSnapshot.At(offset, LocalRanges.ProducersAt(log, offset)));

    /// <summary>Size and number of segments.</summary>
    public Task<(long SizeBytes, int SegmentCount)> MeasureAsync() =>
        _context.Io.Reads.RunAsync(() =>
        {
            OpenLog log = _files.EnsureOpen();
            return (log.SizeBytes, log.Segments.Length);
        });

    /// <summary>Reads and checks every byte; see <see cref="IPartitionGrain.Verify"/>.</summary>
    public Task<VerifyReply> VerifyAsync() => _context.Io.Maintenance.RunAsync(() => _files.KeepOpen(Verify));

    private Task<OffsetReply> FindLocalOffsetAsync(long timestampMs, IsolationLevel isolation) =>
        _context.Io.Reads.RunAsync(() => FindLocalOffset(timestampMs, isolation));

    private OffsetReply FindLocalOffset(long timestampMs, IsolationLevel isolation)
    {
        OpenLog log = _files.EnsureOpen();
        Offset readable = _positions.ReadableEnd(isolation);
        switch (timestampMs)
        {
            case OffsetTimestamps.Latest:
                return new OffsetReply(ErrorCode.None, null, readable, -1, log.Epochs.Latest);
            case OffsetTimestamps.Earliest:
                return new OffsetReply(ErrorCode.None, null, log.ReadableStart, -1, log.Epochs.EpochOf(log.ReadableStart));
            case OffsetTimestamps.LatestTiered or OffsetTimestamps.EarliestPendingUpload:
                return new OffsetReply(ErrorCode.None, null, Offset.None, -1, LeaderEpoch.Unknown);
            case OffsetTimestamps.EarliestLocal:
                return new OffsetReply(ErrorCode.None, null, log.StartOffset, -1, log.Epochs.EpochOf(log.StartOffset));
            case < OffsetTimestamps.MaxTimestamp:
                return new OffsetReply(
                    ErrorCode.UnsupportedVersion,
                    $"The special timestamp {timestampMs} is not supported.",
                    Offset.None,
                    -1,
                    LeaderEpoch.Unknown
                );
        }
        TimedRecord? found = _files.KeepOpen(() =>
            timestampMs == OffsetTimestamps.MaxTimestamp
                ? LogTimeSearch.Newest(_files.EnsureOpen(), readable, _settings.Config)
                : LogTimeSearch.FirstAtOrAfter(_files.EnsureOpen(), timestampMs, readable, _settings.Config)
        );
        return found is { } record
            ? new OffsetReply(ErrorCode.None, null, record.Offset, record.TimestampMs, record.Epoch)
            : new OffsetReply(ErrorCode.None, null, Offset.None, -1, LeaderEpoch.Unknown);
    }

    private long FindLocalTimestamp(Offset from)
    {
        while (from < _positions.End)
        {
            using RecordData batch = _reads.ReadForReplica(from, maxBytes: 1).Data;
            using var records = new RecordReader(batch.Bytes.Span);
            while (!records.Header.IsControl && records.MoveNext(out RecordView record))
            {
                if (record.Offset >= from)
                {
                    return record.TimestampMs;
                }
            }
            if (records.Problem != BatchProblem.None)
            {
                break;
            }
            from = records.Header.NextOffset;
        }
        return -1;
    }

    private VerifyReply Verify()
    {
        OpenLog log = _files.EnsureOpen();
        VerifyReply reply = LogVerifier.Verify(log, _context.Metrics);
        // With other replicas, the scrub repairs it in place, which costs less than a refill.
        if (_settings.IsOnlyReplica && !log.IsReleased && reply.Damage.FirstOrDefault(range => range.To > log.StartOffset) is { } first)
        {
            _health.NoteDamage(first.From, log.StartOffset);
            _settings.Owner?.OnChanged();
        }
        return reply;
    }
}
