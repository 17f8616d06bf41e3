using StreamCoord.Log.Scheduling;

namespace StreamCoord.Log.Reading;

/// <summary>
/// Loads and checks the next fetch of a backlog while the last one is being sent. The result stays in the page cache, as a validated range,
/// so this holds no memory and a fetch never depends on it. One per log; thread-safe.
/// </summary>
internal sealed class ReadAhead(LogContext context, PartitionLog owner)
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

    /// <summary>Notes a fetch that has returned the records from one offset up to another. Does not block.</summary>
    /// <param name="from">Its offset.</param>
    /// <param name="next">The offset of the next fetch.</param>
    /// <param name="maxBytes">The size limit of both.</param>
    /// <param name="wasSlow">True if it needed a disk thread. Otherwise this continues only for a reader that it has served.</param>
    public void Follow(Offset from, Offset next, int maxBytes, bool wasSlow)
    {
        lock (_reads)
        {
            int used = IndexOf(from);
            if (used >= 0)
            {
                _reads.RemoveAt(used);
            }
            if ((used >= 0 || wasSlow) && maxBytes <= BytesMax && IndexOf(next) < 0 && owner.Demand.Read(next).Class == DiskClass.Bulk)
            {
                TryStart(next, maxBytes);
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
            if (owner.Current is not { } log)
            {
                return false;
            }
            ReadOutcome outcome = LogReader.Read(log, from, owner.HighWatermark, maxBytes, owner.Config, BytesMax);
            owner.Demand.NoteReader(outcome.Data.Bytes.Length);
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
