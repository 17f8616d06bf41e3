namespace StreamCoord.Log.Appending;

/// <summary>
/// Holds acks=all appends that are written (and flushed, if the topic requires it) but not committed. They wait, ordered by last offset,
/// until the high watermark passes them or they are rejected.
/// </summary>
/// <remarks>
/// Thread-safe; the lock is never held during disk I/O. <see cref="Settle"/> must be called after the high watermark moves and after the
/// log writer adds appends, so that none is missed. Each append is completed once.
/// </remarks>
internal sealed class UncommittedAppends
{
    // Guards all fields below.
    private readonly Lock _gate = new();

    // The waiting appends, keyed by last offset. Empty while _ended is set.
    private readonly PriorityQueue<PendingAppend, long> _waiting = new();

    // The error that ended the term; reset by BeginEpoch.
    private (ErrorCode Error, string Message)? _ended;

    // The total size of _waiting. Also read without the lock.
    private long _sizeBytes;

    /// <summary>True if no append is waiting.</summary>
    public bool IsEmpty
    {
        get
        {
            lock (_gate)
            {
                return _waiting.Count == 0;
            }
        }
    }

    /// <summary>The total size of the waiting appends.</summary>
    public long SizeBytes => Interlocked.Read(ref _sizeBytes);

    /// <summary>Adds an append. If the term ended after it was written, rejects it with the error that ended the term.</summary>
    public void Add(PendingAppend append)
    {
        lock (_gate)
        {
            if (_ended is { } ended)
            {
                append.Refuse(ended.Error, ended.Message);
                return;
            }
            _waiting.Enqueue(append, append.LastOffset.Value);
            _sizeBytes += append.SizeBytes;
        }
    }

    /// <summary>Acknowledges the appends below the high watermark.</summary>
    public void Settle(Offset highWatermark, Offset logStart)
    {
        lock (_gate)
        {
            if (HasCommitted(highWatermark))
            {
                AnsweredAppends.Together(Acknowledge, (highWatermark, logStart));
            }
        }
    }

    /// <summary>Rejects the appends whose last offset is at or after the given offset.</summary>
    public void RefuseFrom(Offset end, ErrorCode error, string message)
    {
        lock (_gate)
        {
            if (_waiting.Count == 0)
            {
                return;
            }
            (PendingAppend Append, long LastOffset)[] all = [.. _waiting.UnorderedItems];
            _waiting.Clear();
            _sizeBytes = 0;
            foreach ((PendingAppend append, long lastOffset) in all)
            {
                if (lastOffset >= end.Value)
                {
                    append.Refuse(error, message);
                    continue;
                }
                _waiting.Enqueue(append, lastOffset);
                _sizeBytes += append.SizeBytes;
            }
        }
    }

    /// <summary>Rejects all waiting appends, and new ones until <see cref="BeginEpoch"/>.</summary>
    public void EndTerm(ErrorCode error, string message)
    {
        lock (_gate)
        {
            _ended = (error, message);
            RefuseFrom(Offset.Zero, error, message);
        }
    }

    /// <summary>Accepts appends again.</summary>
    public void BeginEpoch()
    {
        lock (_gate)
        {
            _ended = null;
        }
    }

    private bool HasCommitted(Offset highWatermark) => _waiting.TryPeek(out _, out long lastOffset) && lastOffset < highWatermark.Value;

    private void Acknowledge((Offset HighWatermark, Offset Start) log)
    {
        while (HasCommitted(log.HighWatermark))
        {
            PendingAppend append = _waiting.Dequeue();
            _sizeBytes -= append.SizeBytes;
            append.Acknowledge(log.Start);
        }
    }
}
