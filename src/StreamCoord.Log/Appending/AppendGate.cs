namespace StreamCoord.Log.Appending;

/// <summary>
/// Briefly pauses appends to a silo's logs while a backup records their end offsets. New appends wait in their queues, in order. A write
/// that is in progress when the gate closes completes.
/// </summary>
/// <remarks>Thread-safe. The gate has one holder at a time and reopens automatically after a timeout.</remarks>
public sealed class AppendGate(TimeProvider time)
{
    // Guards all fields below.
    private readonly Lock _lock = new();

    // The callbacks that resume paused queues. Empty while the gate is open.
    private List<Action> _parked = [];

    // The caller that closed the gate; null while it is open.
    private Guid? _holder;

    // Reopens the gate when the holder times out.
    private ITimer? _limit;

    // Set at shutdown; the gate never closes again.
    private bool _isRetired;

    // True while there is a holder. The append fast path reads it without the lock.
    private volatile bool _isClosed;

    /// <summary>True while appends must wait.</summary>
    internal bool IsClosed => _isClosed;

    /// <summary>Closes the gate. Returns false if it is already held or the silo is stopping.</summary>
    /// <param name="holder">The id required to reopen the gate.</param>
    /// <param name="limit">The timeout after which the gate reopens automatically.</param>
    public bool TryClose(Guid holder, TimeSpan limit)
    {
        lock (_lock)
        {
            if (_isRetired || _holder is not null)
            {
                return false;
            }
            (_holder, _isClosed) = (holder, true);
            _limit = time.CreateTimer(_ => Open(holder), null, limit, Timeout.InfiniteTimeSpan);
            return true;
        }
    }

    /// <summary>Opens the gate. Returns true if this holder kept it closed without interruption.</summary>
    public bool Open(Guid holder)
    {
        lock (_lock)
        {
            if (_holder != holder)
            {
                return false;
            }
            Open();
            return true;
        }
    }

    /// <summary>Opens the gate permanently.</summary>
    internal void Retire()
    {
        lock (_lock)
        {
            _isRetired = true;
            Open();
        }
    }

    /// <summary>Registers a callback to run when the gate opens. Returns false if it is already open.</summary>
    internal bool TryPark(Action resume)
    {
        if (!_isClosed)
        {
            return false;
        }
        lock (_lock)
        {
            if (_isClosed)
            {
                _parked.Add(resume);
            }
            return _isClosed;
        }
    }

    private void Open()
    {
        (List<Action> parked, _parked) = (_parked, []);
        (_holder, _isClosed) = (null, false);
        _limit?.Dispose();
        parked.ForEach(resume => resume());
    }
}
