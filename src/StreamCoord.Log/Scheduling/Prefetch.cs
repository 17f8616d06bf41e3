using StreamCoord.Log.Storage;

namespace StreamCoord.Log.Scheduling;

/// <summary>
/// Takes the place of the kernel's read-ahead for one file, as bulk work. Once two reads in a row have needed the device, it keeps loading
/// the pages ahead of that reader. Nobody waits for it. Thread-safe.
/// </summary>
/// <param name="threads">Where the loads run.</param>
/// <param name="tryLoad">Brings a range into the page cache. Returns false at the end of the file.</param>
internal sealed class Prefetch(IoThreads threads, Func<long, int, bool> tryLoad) : IIoWork
{
    public const int WindowBytes = 2 * 1024 * 1024;

    private const int PieceBytes = WindowBytes / 4;

    // Guards all fields. Never held during disk I/O.
    private readonly Lock _gate = new();

    // The last read that needed the device.
    private (long From, long To) _missed = (-1, -1);

    // What is left to load. The end is 0 while no reader is followed.
    private long _next;
    private long _end;

    // True while Run is queued or running.
    private bool _isPosted;

    public DiskClaim Claim => DiskClaim.Bulk;

    /// <summary>Call it before a read that needs the device. Does not block.</summary>
    public void NoteMiss(long position, int sizeBytes)
    {
        lock (_gate)
        {
            long end = position + sizeBytes;
            if (IsFollowed(position, end))
            {
                Extend(end);
            }
            else if (_missed.From >= 0 && position > _missed.From && position <= _missed.To + BulkWindow.UnitBytes)
            {
                _next = end;
                Extend(end);
            }
            _missed = (position, end);
        }
    }

    /// <summary>Call it for a read from the page cache. Does not block.</summary>
    public void NoteHit(long position, int sizeBytes)
    {
        lock (_gate)
        {
            if (IsFollowed(position, position + sizeBytes))
            {
                Extend(position + sizeBytes);
            }
        }
    }

    /// <summary>Loads one piece, and then queues again, so that readers take turns.</summary>
    public void Run()
    {
        long position;
        lock (_gate)
        {
            (position, _next) = (_next, _next + PieceBytes);
        }
        bool hasMore = false;
        try
        {
            hasMore = tryLoad(position, PieceBytes);
        }
        catch (Exception failure) when (failure is IOException or ObjectDisposedException)
        {
            // The reader meets the failure itself, and reports it.
        }
        lock (_gate)
        {
            (_isPosted, _end) = (false, hasMore ? _end : 0);
            PostIfDue();
        }
    }

    // Requires the lock, as do the next two.
    private bool IsFollowed(long from, long to) => from < _end && to > _end - WindowBytes;

    private void Extend(long readTo)
    {
        (_next, _end) = (Math.Max(_next, readTo), readTo + WindowBytes);
        PostIfDue();
    }

    private void PostIfDue() => _isPosted = _isPosted || (_end - _next >= PieceBytes && threads.TryPost(this));
}
