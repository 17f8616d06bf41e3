using StreamCoord.Log.Producers;
using StreamCoord.Partitions;
using StreamCoord.Records;

namespace StreamCoord.Log.Keys;

/// <summary>
/// Answers one <see cref="KeysRequest"/> from what was committed at one moment. It can pause for a download or a reopened log. Not
/// thread-safe; blocks.
/// </summary>
internal sealed class KeysRead(LogContext context, LogPositions positions, LogHealth health, KeysRequest request) : IDisposable
{
    // Bounds the time for which a request takes a read thread. Batches without a wanted record count too.
    private const long VisitedBytesMax = 256 * 1024 * 1024;
    private const int VisitBytesMin = 16 * 1024;

    // Bounds its time in the tier, below the timeout of a grain call.
    private const int DownloadsMax = 32;

    private readonly (Offset HighWatermark, UndecidedTransaction[] Undecided) _view = positions.ReadCommitted();
    private readonly List<KeyResult> _results = new(request.Queries.Count);
    private readonly RecordBatchBuilder _builder = new();
    private readonly PooledBuffer _output = new();
    private long _replyBytes;
    private long _visitedBytes;
    private int _downloads;

    // The current query's progress, and the offset at which it left the disk.
    private int _recordCount;
    private Offset? _tieredFrom;

    /// <summary>True if no caller waits for the reply, so that the work need not be bounded.</summary>
    public bool IsUnbounded { get; init; }

    public KeyCursor? Cursor { get; private set; }

    /// <summary>The undecided transactions whose records were passed over.</summary>
    public HashSet<UndecidedTransaction> Skipped { get; } = [];

    /// <summary>True if compaction may have removed an answer in favor of a later record. The read must then start again.</summary>
    public bool IsOutdated { get; private set; }

    public KeysReply Reply => new(ErrorCode.None, null, _results, _view.HighWatermark);

    private bool IsExhausted => IsReplyFull || (!IsUnbounded && (_visitedBytes >= VisitedBytesMax || _downloads > DownloadsMax));

    private bool IsReplyFull => _replyBytes + _output.WrittenBytes >= KeysRequest.ReplyBytesLimit;

    /// <summary>Continues the work. Returns false if <see cref="Cursor"/> needs the tier.</summary>
    public bool Run(KeyIndex index)
    {
        while (_results.Count < request.Queries.Count)
        {
            KeyQuery query = request.Queries[_results.Count];
            Cursor ??= new KeyCursor(context, health, query.Key, SpanOf(query, index.Log));
            if (!TryAnswer(query, Cursor, index, out Offset? resume))
            {
                return false;
            }
            IsOutdated |= Cursor.HasMissed && query is { IsNewestFirst: true, From: null, AtMs: null } && HasLaterRecord(query, index);
            _results.Add(new KeyResult(_output.WrittenSpan.ToArray(), resume));
            _replyBytes += _output.WrittenBytes;
            _output.Truncate(0);
            Cursor.Dispose();
            (Cursor, _recordCount, _tieredFrom) = (null, 0, null);
        }
        return true;
    }

    public void Dispose()
    {
        Cursor?.Dispose();
        _builder.Dispose();
        _output.Dispose();
    }

    private OffsetSpan SpanOf(KeyQuery query, OpenLog log)
    {
        var all = new OffsetSpan(log.ReadableStart.Value, _view.HighWatermark.Value, query.IsNewestFirst);
        return query.From is not { Value: var from } ? all
            : query.IsNewestFirst ? all.Within(0, Math.Min(from, all.To) + 1)
            : all.Within(from, all.To);
    }

    private bool TryAnswer(KeyQuery query, KeyCursor cursor, KeyIndex index, out Offset? resume)
    {
        int recordsMax = query.RecordsMax is > 0 and < KeyQuery.RecordsLimit ? query.RecordsMax : KeyQuery.RecordsLimit;
        OffsetSpan rest = cursor.Rest;
        while (_recordCount < recordsMax && !IsExhausted)
        {
            KeyStep step = cursor.MoveNext(index);
            if (step == KeyStep.Tier)
            {
                _tieredFrom ??= cursor.Candidate;
                _downloads++;
                if (!IsExhausted)
                {
                    resume = null;
                    return false;
                }
            }
            else if (step == KeyStep.End)
            {
                Remember(query, index, KeyState.None);
                rest = default;
                break;
            }
            rest = cursor.Rest;
            _visitedBytes += cursor.Matches.Count == 0 ? VisitBytesMin : Math.Max(cursor.Header.SizeBytes, VisitBytesMin);
            if (
                cursor.Matches.Count > 0
                && (query.IncludesUncommitted || IsVisible(cursor, index.Log))
                && Take(query, cursor, index, recordsMax) is { } left
            )
            {
                rest = rest.IsNewestFirst ? rest with { To = left.Value + 1 } : rest with { From = left.Value };
                break;
            }
        }
        resume = rest.IsEmpty ? null : new Offset(rest.First);
        return true;
    }

    private bool IsVisible(KeyCursor cursor, OpenLog log)
    {
        if (UndecidedTransaction.Of(cursor.Header, _view.Undecided) is { } undecided)
        {
            Skipped.Add(undecided);
            return false;
        }
        return !cursor.IsAborted(log);
    }

    // Copies the selected records of the current batch. Returns the offset of the first one that did not fit.
    private Offset? Take(KeyQuery query, KeyCursor cursor, KeyIndex index, int recordsMax)
    {
        foreach (RecordSlice record in cursor.Matches)
        {
            if (record.TimestampMs > query.AtMs)
            {
                continue;
            }
            if (_recordCount == recordsMax || IsReplyFull)
            {
                return record.Offset;
            }
            Remember(query, index, KeyState.Of(record));
            (_builder.BaseOffset, _builder.LeaderEpoch) = (record.Offset, cursor.Header.LeaderEpoch);
            _builder.AppendCopy(record.TimestampMs, record);
            _builder.BuildInto(_output);
            _recordCount++;
        }
        return null;
    }

    // A writer usually reads a key before it states a condition, which then needs no second download.
    private void Remember(KeyQuery query, KeyIndex index, KeyState state)
    {
        if (
            _tieredFrom is { } from
            && _recordCount == 0
            && Skipped.Count == 0
            && query is { IsNewestFirst: true, AtMs: null, IncludesUncommitted: false }
        )
        {
            index.Tiered.Add(from.Value, query.Key.Span, state);
        }
    }

    private bool HasLaterRecord(KeyQuery query, KeyIndex index)
    {
        List<long> later = [];
        var span = new OffsetSpan(_view.HighWatermark.Value, positions.LastStable.Value, IsNewestFirst: true);
        _ = index.Find(KeyEntry.HashOf(query.Key.Span, context.Options), span, wanted: 1, later);
        return later.Count > 0;
    }
}
