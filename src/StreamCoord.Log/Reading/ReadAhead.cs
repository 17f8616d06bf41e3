using StreamCoord.Log.Scheduling;

namespace StreamCoord.Log.Reading;

/// <summary>
/// Loads and checks the next fetch of a backlog while the last one is being sent. The result stays in the page cache, as a validated range,
/// so this holds no memory and a fetch never depends on it. One per log; thread-safe.
/// </summary>
internal sealed class ReadAhead(LogContext context, LogSettings settings, LogPositions positions, LogFiles files)
{
    private const int ReadersMax = 4;

    /// <summary>Bounds the buffer of a read, which no request's budget covers.</summary>
    private const int BytesMax = 4 * 1024 * 1024;

    // The reads that no fetch has used yet, the oldest first. Guarded by its own monitor.
    private readonly List<(Offset From, Task Done)> _reads = [];

    /// <summary>Returns the read that starts at an offset, or null.</summary>
    public Task? Find(Offset from)
    {
        lock (_reads)
        {
            return IndexOf(from) is >= 0 and var at ? _reads[at].Done : null;
        }
    }

    /// <summary>Forgets the read at an offset, which a fetch has passed. Returns false if there is none.</summary>
    public bool TryUse(Offset from)
    {
        lock (_reads)
        {
            int at = IndexOf(from);
            if (at >= 0)
            {
                _reads.RemoveAt(at);
            }
            return at >= 0;
        }
    }

    /// <summary>Starts the read for a fetch that is expected, unless it is near the log's end. Does not block.</summary>
    public void Start(Offset from, int maxBytes)
    {
        lock (_reads)
        {
            if (maxBytes <= BytesMax && IndexOf(from) < 0 && files.Demand.Read(from).Class == DiskClass.Bulk)
            {
                TryStart(from, maxBytes);
            }
        }
    }

    private int IndexOf(Offset from)
    {
        int at = _reads.Count - 1;
        while (at >= 0 && _reads[at].From != from)
        {
            at--;
        }
        return at;
    }

    // Requires the lock.
    private void TryStart(Offset from, int maxBytes)
    {
        if (_reads.Count == ReadersMax)
        {
            if (!_reads[0].Done.IsCompleted)
            {
                return;
            }
            _reads.RemoveAt(0);
        }
        try
        {
            _reads.Add((from, context.Io.Reads.RunAsync(DiskClaim.Bulk, () => TryRead(from, maxBytes), resumesInline: true)));
        }
        catch (ObjectDisposedException)
        {
            // The silo is stopping.
        }
    }

    private bool TryRead(Offset from, int maxBytes)
    {
        try
        {
            if (files.Current is not { } log)
            {
                return false;
            }
            ReadOutcome outcome = LogReader.Read(log, from, positions.HighWatermark, maxBytes, settings.Config, BytesMax);
            files.Demand.NoteReader(outcome.Data.Bytes.Length);
            outcome.Data.Dispose();
            return true;
        }
        catch (Exception failure) when (failure is IOException or ObjectDisposedException)
        {
            // The fetch meets the failure itself, as it does damage, and reports it.
            return false;
        }
    }
}
