using StreamCoord.Log.Reading;
using StreamCoord.Log.Tiering;
using StreamCoord.Partitions;
using StreamCoord.Records;

namespace StreamCoord.Log.Keys;

/// <summary>What <see cref="KeyCursor.MoveNext"/> arrived at.</summary>
internal enum KeyStep
{
    /// <summary>A batch that the index named. It may have no record of the key.</summary>
    Batch,

    /// <summary>An offset that must be read from the tier, and passed to <see cref="KeyCursor.Supply"/>.</summary>
    Tier,

    End,
}

/// <summary>Part of the log is damaged where a key's record may be, so any answer could be wrong.</summary>
internal sealed class DamagedLogException(string message) : IOException(message);

/// <summary>
/// Visits the batches in which the index suspects a key, and finds the records that really have it. So a hash collision or a deleted
/// record only costs a read. Not thread-safe; blocks.
/// </summary>
internal sealed class KeyCursor(LogContext context, LogHealth health, ReadOnlyMemory<byte> key, OffsetSpan span) : IDisposable
{
    private const int WantedMax = 8_192;

    private readonly ulong _hash = KeyEntry.HashOf(key.Span, context.Options);

    // The index's last answer, of which the offsets from _next on are not visited yet.
    private readonly List<long> _candidates = [];
    private int _next;
    private int _wanted = 1;
    private OffsetSpan _unsearched = span;

    // The current batch. _tieredAborts is null unless it comes from the tier.
    private RecordData _data = RecordData.Empty;
    private RecordCursor? _records;
    private IReadOnlyList<AbortedTransaction>? _tieredAborts;
    private RemoteRead? _supplied;

    /// <summary>The offsets after the current batch.</summary>
    public OffsetSpan Rest { get; private set; } = span;

    /// <summary>The offset that the index named last.</summary>
    public Offset Candidate { get; private set; }

    /// <summary>The current batch's records with the key, in the search's order. Valid until the next step.</summary>
    public List<RecordSlice> Matches { get; } = [];

    /// <summary>The current batch's header, if it has <see cref="Matches"/>.</summary>
    public BatchHeader Header => _records!.Header;

    /// <summary>True once the index has named a record that was not found, as after compaction.</summary>
    public bool HasMissed { get; private set; }

    /// <exception cref="ObjectDisposedException">The log was closed. The step can be repeated with its new index.</exception>
    /// <exception cref="IOException">The index or the log is damaged.</exception>
    public KeyStep MoveNext(KeyIndex index)
    {
        Dispose(keepsSupplied: true);
        if (_supplied is { } remote)
        {
            (_supplied, _tieredAborts) = (null, remote.Aborted);
            return Visit(remote.Data);
        }
        while (TryFindCandidate(index))
        {
            ReadOutcome read =
                Candidate < index.Log.StartOffset
                    ? ReadOutcome.Nothing
                    : LogReader.ReadBatch(index.Log, Candidate, index.Log.Settings.Config);
            ObjectDisposedException.ThrowIf(read.IsStale && index.Log.IsReleased, index.Log);
            // Checked after the read, because the start offset rises before a segment is removed.
            if (Candidate < index.Log.StartOffset || (read.Damage is not null && Candidate < index.Log.Tier.TieredEnd))
            {
                read.Data.Dispose();
                if (Candidate >= index.Log.ReadableStart)
                {
                    return KeyStep.Tier;
                }
                Rest = Rest.Within(index.Log.ReadableStart.Value, long.MaxValue);
            }
            else if (!read.IsStale)
            {
                return read.Damage is { } damage ? throw Report(damage) : Visit(read.Data);
            }
        }
        return KeyStep.End;
    }

    /// <summary>Takes over what the tier returned for <see cref="Candidate"/>, for the next step.</summary>
    public void Supply(RemoteRead read) => _supplied = read;

    /// <summary>Whether the current batch belongs to an aborted transaction. Its marker must be written.</summary>
    public bool IsAborted(OpenLog log)
    {
        BatchHeader header = Header;
        return header.IsTransactional
            && (_tieredAborts ?? AbortedSearch.Find(log, header.BaseOffset, header.NextOffset)).Any(aborted =>
                aborted.ProducerId == header.ProducerId && aborted.FirstOffset <= header.BaseOffset
            );
    }

    public void Dispose() => Dispose(keepsSupplied: false);

    private void Dispose(bool keepsSupplied)
    {
        Matches.Clear();
        _records?.Dispose();
        _data.Dispose();
        (_records, _data, _tieredAborts) = (null, RecordData.Empty, null);
        if (!keepsSupplied)
        {
            _supplied?.Data.Dispose();
        }
    }

    private bool TryFindCandidate(KeyIndex index)
    {
        while (true)
        {
            while (_next < _candidates.Count && !Rest.Contains(_candidates[_next]))
            {
                _next++;
            }
            if (_next < _candidates.Count)
            {
                Candidate = new Offset(_candidates[_next]);
                return true;
            }
            if (_unsearched.Within(Rest.From, Rest.To) is not { IsEmpty: false } unsearched)
            {
                return false;
            }
            (_next, _wanted) = (0, Math.Min(4 * _wanted, WantedMax));
            _unsearched = index.Find(_hash, unsearched, _wanted, _candidates);
        }
    }

    // The data starts with the candidate's batch. If compaction has removed that, it is empty or starts with a later one.
    private KeyStep Visit(RecordData data)
    {
        _data = data;
        (long from, long to) = (Candidate.Value, Candidate.Value + 1);
        if (BatchHeader.TryRead(data.Bytes.Span, out BatchHeader header) && header.BaseOffset <= Candidate && !header.IsControl)
        {
            (from, to, _records) = (header.BaseOffset.Value, header.NextOffset.Value, new RecordCursor(data.Bytes));
            _records.FindKey(key.Span, Matches);
            Matches.RemoveAll(record => !Rest.Contains(record.Offset.Value));
        }
        if (Rest.IsNewestFirst)
        {
            Matches.Reverse();
        }
        HasMissed |= Matches.Count == 0;
        Rest = Rest.Past(from, to);
        return KeyStep.Batch;
    }

    private DamagedLogException Report(DamagedRange damage)
    {
        health.ReportDamage(damage);
        return new DamagedLogException(
            $"The key may have a record in offsets {damage.From} up to {damage.To}, but {damage.File} is damaged at byte "
                + $"{damage.PositionBytes}. Retry when the partition is repaired, or has another leader."
        );
    }
}
