using StreamCoord.Records;

namespace StreamCoord.Log.Keys;

/// <summary>
/// Finds the offsets at which a log may have a key. The older offsets are covered by runs on the disk, and the newer ones by tables in
/// memory, of which only the last grows. It has an entry for every keyed record below <see cref="End"/>, and may have more (ADR 0050).
/// </summary>
/// <remarks>
/// Owns its runs and tables, and lives no longer than its <see cref="OpenLog"/>. Changes require the log's lock. Searches run on any I/O
/// thread, and throw <see cref="ObjectDisposedException"/> once it is disposed.
/// </remarks>
internal sealed class KeyIndex : IDisposable
{
    /// <summary>A table ends after this many bytes of the log, which bounds what a restart reads.</summary>
    public const int TableLogBytesMax = 32 * 1024 * 1024;

    // More full tables would mean that the disk does not keep up. The index then falls behind instead of taking more memory.
    private const int TablesMax = 8;

    // While the silo is over its budget, a table ends with this many entries.
    private const int TableEntriesMin = 4_096;

    private readonly LogContext _context;

    // Guards the four fields below, and the content of the last table. Never held during disk I/O.
    private readonly Lock _gate = new();
    private readonly List<KeyTable> _tables;
    private KeyRun[] _runs;

    // A saved table whose memory the next one takes over.
    private KeyTable? _spare;

    // What this index has added to the silo's count.
    private long _memoryBytes;

    private readonly TaskCompletionSource _disposed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile bool _isComplete;

    public KeyIndex(LogContext context, OpenLog log, List<KeyRun> runs) =>
        (_context, Log, _runs, _tables) = (
            context,
            log,
            [.. runs],
            [new KeyTable(runs is [.., var last] ? last.Scope.To : log.ReadableStart)]
        );

    public OpenLog Log { get; }

    public TieredKeys Tiered { get; } = new();

    public Task Disposed => _disposed.Task;

    public bool IsDisposed => Disposed.IsCompleted;

    /// <summary>True while it covers the whole log. The writer then adds each batch before it writes it.</summary>
    public bool IsComplete
    {
        get => _isComplete;
        set => _isComplete = value;
    }

    /// <summary>The offset up to which the log is indexed. Requires the log's lock.</summary>
    public Offset End => _tables[^1].To;

    /// <summary>The runs, oldest first. Requires the log's lock.</summary>
    public KeyRun[] Runs => _runs;

    /// <summary>The oldest table that no longer grows, or null. Requires the log's lock.</summary>
    public KeyTable? FullTable => _tables.Count > 1 ? _tables[0] : null;

    /// <summary>True if <see cref="TryAdd"/> will succeed. Requires the log's lock.</summary>
    public bool HasRoom => _tables.Count < TablesMax;

    /// <summary>Requires the log's lock.</summary>
    public long CountEntries() => _runs.Sum(run => run.Count) + _tables.Sum(table => (long)table.Count);

    /// <summary>Adds the next batch. Returns false, and adds nothing, if full tables must be saved first.</summary>
    public bool TryAdd(in BatchHeader header, ReadOnlySpan<byte> batch)
    {
        lock (_gate)
        {
            KeyTable table = _tables[^1];
            int entriesMax = Math.Min(_context.Options.KeyTableEntriesMax, _context.Keys.IsOverBudget ? TableEntriesMin : int.MaxValue);
            if (table.Count + (long)header.RecordCount > entriesMax || table.LogBytes >= TableLogBytesMax || !table.Fits(header))
            {
                if (!HasRoom)
                {
                    return false;
                }
                EndTable(logBytesMin: 1);
            }
            _tables[^1].Add(header, batch, _context.Options);
            CountMemory();
            return true;
        }
    }

    /// <summary>Passes offsets that have no records.</summary>
    public void SkipTo(Offset offset)
    {
        lock (_gate)
        {
            _tables[^1].To = Offset.Max(End, offset);
        }
    }

    /// <summary>Starts a new table if the last one covers at least this many bytes of the log.</summary>
    public void EndTable(long logBytesMin)
    {
        lock (_gate)
        {
            if (_tables[^1].LogBytes >= logBytesMin && _tables[^1].From < End)
            {
                _tables.Add((_context.Keys.IsOverBudget ? null : _spare?.Reuse(End)) ?? new KeyTable(End));
                _spare = null;
            }
        }
    }

    /// <summary>Replaces <see cref="FullTable"/> with its run. No other thread may still read the table outside the lock.</summary>
    public void ReplaceFullTable(KeyRun run)
    {
        lock (_gate)
        {
            (_runs, _spare) = ([.. _runs, run], _context.Keys.IsOverBudget ? null : _tables[0]);
            _tables.RemoveAt(0);
            CountMemory();
        }
    }

    /// <summary>Replaces adjacent runs with their merged run, or removes the oldest ones. The caller deletes their files.</summary>
    public void Replace(KeyRun[] old, KeyRun? merged)
    {
        lock (_gate)
        {
            int at = Array.IndexOf(_runs, old[0]);
            _runs = [.. _runs[..at], .. merged is null ? [] : new[] { merged }, .. _runs[(at + old.Length)..]];
        }
        Array.ForEach(old, run => run.Release());
    }

    /// <summary>
    /// Replaces <paramref name="found"/> with the next offsets of a hash, and returns the span after them. It finds none only at the end.
    /// </summary>
    /// <param name="hash">The key's hash.</param>
    /// <param name="span">The offsets to search, which must be indexed.</param>
    /// <param name="wanted">How many offsets are enough.</param>
    /// <param name="found">Receives the offsets in the span's order.</param>
    /// <exception cref="DamagedRunException">A run cannot be read.</exception>
    public OffsetSpan Find(ulong hash, OffsetSpan span, int wanted, List<long> found)
    {
        found.Clear();
        while (found.Count == 0 && !span.IsEmpty)
        {
            (long from, long to, bool isExhausted) = FindInNextPart(hash, span, wanted, found);
            span = isExhausted ? span.Past(from, to) : span.Past(found[^1], found[^1] + 1);
        }
        return span;
    }

    public void Dispose()
    {
        lock (_gate)
        {
            _disposed.SetResult();
            Array.ForEach(_runs, run => run.Release());
            _context.Keys.AddMemory(-_memoryBytes);
            (_runs, _memoryBytes) = ([], 0);
        }
    }

    // Parts are replaced at any time, so each is found by offset. Returns its range, and whether it has no more matches.
    private (long From, long To, bool IsExhausted) FindInNextPart(ulong hash, OffsetSpan span, int wanted, List<long> found)
    {
        KeyRun run;
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(IsDisposed, this);
            for (int i = _tables.Count - 1; i >= 0; i--)
            {
                if (_tables[i] is var table && table.From.Value <= span.First)
                {
                    long to = i == _tables.Count - 1 ? long.MaxValue : table.To.Value;
                    return (table.From.Value, to, table.Find(hash, span, wanted, found));
                }
            }
            int at = _runs.Length - 1;
            while (at >= 0 && _runs[at].Scope.From.Value > span.First)
            {
                at--;
            }
            if (at < 0)
            {
                return (0, (_runs is [var first, ..] ? first.Scope.From : _tables[0].From).Value, true);
            }
            run = _runs[at];
            run.Acquire();
        }
        try
        {
            return (run.Scope.From.Value, run.Scope.To.Value, run.Find(hash, span, wanted, found));
        }
        finally
        {
            run.Release();
        }
    }

    private void CountMemory()
    {
        long memoryBytes = _spare?.MemoryBytes ?? 0;
        foreach (KeyTable table in _tables)
        {
            memoryBytes += table.MemoryBytes;
        }
        if (memoryBytes != _memoryBytes)
        {
            _context.Keys.AddMemory(memoryBytes - _memoryBytes);
            _memoryBytes = memoryBytes;
        }
    }
}
