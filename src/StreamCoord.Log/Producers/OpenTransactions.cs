namespace StreamCoord.Log.Producers;

/// <summary>
/// The transactions that bound the last stable offset: open ones, and those whose marker is at or above the high watermark and could still
/// be lost. Thread-safe: the log writer adds entries, and the thread that advances the high watermark removes them. The lock is never held
/// during disk I/O.
/// </summary>
internal sealed class OpenTransactions
{
    private readonly Lock _gate = new();

    // The transactions by first offset. Guarded by _gate.
    private readonly SortedDictionary<Offset, UndecidedTransaction> _markers = [];

    /// <summary>The first offset of the oldest tracked transaction, or null.</summary>
    public Offset? First
    {
        get
        {
            lock (_gate)
            {
                return _markers.Count == 0 ? null : _markers.Keys.First();
            }
        }
    }

    /// <summary>The first offset of the oldest open transaction, or null.</summary>
    public Offset? FirstOpen
    {
        get
        {
            lock (_gate)
            {
                foreach ((Offset from, UndecidedTransaction transaction) in _markers)
                {
                    if (transaction.Marker == Offset.None)
                    {
                        return from;
                    }
                }
                return null;
            }
        }
    }

    /// <summary>Removes all transactions.</summary>
    public void Clear()
    {
        lock (_gate)
        {
            _markers.Clear();
        }
    }

    /// <summary>Records the start of a transaction.</summary>
    public void Opened(long producerId, Offset from)
    {
        lock (_gate)
        {
            _markers.TryAdd(from, new(producerId, from, Offset.None));
        }
    }

    /// <summary>Removes a transaction that needs no marker.</summary>
    public void Remove(Offset from)
    {
        lock (_gate)
        {
            _markers.Remove(from);
        }
    }

    /// <summary>Records a transaction's marker.</summary>
    public void Marked(long producerId, Offset from, Offset marker)
    {
        lock (_gate)
        {
            _markers[from] = new(producerId, from, marker);
        }
    }

    /// <summary>
    /// Carries over transactions with uncommitted markers when the log is reopened, because recovery reads only batches after the snapshot.
    /// </summary>
    /// <param name="before">The state before the log was reopened, or null.</param>
    /// <param name="end">The current log end offset. Markers at or above it were truncated.</param>
    public void Inherit(OpenTransactions? before, Offset end)
    {
        foreach ((long producerId, Offset from, Offset marker) in before?.List() ?? [])
        {
            if (marker != Offset.None && marker < end)
            {
                Marked(producerId, from, marker);
            }
        }
    }

    /// <summary>Removes the transactions whose marker is committed.</summary>
    public void ForgetBelow(Offset highWatermark)
    {
        lock (_gate)
        {
            foreach ((_, Offset from, Offset marker) in List())
            {
                if (marker != Offset.None && marker < highWatermark)
                {
                    _markers.Remove(from);
                }
            }
        }
    }

    /// <summary>Returns all transactions, oldest first.</summary>
    public UndecidedTransaction[] List()
    {
        lock (_gate)
        {
            return _markers.Count == 0 ? [] : [.. _markers.Values];
        }
    }
}
