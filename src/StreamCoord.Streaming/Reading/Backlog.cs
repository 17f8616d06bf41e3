namespace StreamCoord.Streaming.Reading;

/// <summary>
/// Buffers one partition's events until every follower of their stream has consumed them. Eviction loses nothing, because a follower reads
/// evicted events from the log. Not thread-safe.
/// </summary>
/// <remarks>Invariant: Checkpoint &lt;= StartOffset &lt;= EndOffset. All events from StartOffset to EndOffset are buffered.</remarks>
/// <param name="start">The initial offset.</param>
/// <param name="readOn">Starts a catch-up read from the log for a lagging follower.</param>
internal sealed class Backlog(Offset start, Action<Follower> readOn)
{
    private readonly Queue<StreamEvent> _events = [];
    private readonly Dictionary<StreamId, StreamLine> _lines = [];
    private readonly HashSet<Follower> _followers = [];
    private readonly List<Follower> _ended = [];
    private Offset _checkpoint = start;
    private long _lastId;

    /// <summary>The next offset to read from the log.</summary>
    public Offset EndOffset { get; private set; } = start;

    /// <summary>The offset of the oldest buffered event, or the end offset if there is none.</summary>
    public Offset StartOffset => _events.TryPeek(out StreamEvent? oldest) ? oldest.Offset : EndOffset;

    /// <summary>The approximate memory used by the events.</summary>
    public long SizeBytes { get; private set; }

    /// <summary>
    /// Returns the offset below which every follower has consumed its events. Replaying events from before the checkpoint at which a
    /// follower subscribed does not hold it back.
    /// </summary>
    public Offset Checkpoint()
    {
        Offset oldest = StartOffset;
        foreach (Follower follower in _followers)
        {
            if (follower.IsBehind)
            {
                oldest = Offset.Min(oldest, follower.Owed);
            }
        }
        return _checkpoint = Offset.Max(_checkpoint, oldest);
    }

    /// <summary>Appends an event read from the log.</summary>
    public void Add(StreamId stream, Offset offset, ReadOnlyMemory<byte>? value)
    {
        var added = new StreamEvent(stream, offset, value);
        LineOf(stream).Add(added);
        _events.Enqueue(added);
        SizeBytes += added.SizeBytes;
        EndOffset = offset + 1;
    }

    /// <summary>Advances the end offset past records that are not events.</summary>
    public void Advance(Offset end) => EndOffset = Offset.Max(EndOffset, end);

    /// <summary>Adds a follower that starts at an offset.</summary>
    public Follower Follow(StreamId stream, Offset from)
    {
        var follower = new Follower(++_lastId, this, stream, from, _checkpoint);
        _followers.Add(follower);
        if (!follower.TryJoin())
        {
            readOn(follower);
        }
        return follower;
    }

    /// <summary>The offset of a stream's oldest buffered event that a follower has yet to consume, or else the end offset.</summary>
    public Offset FindAwaited(StreamId stream)
    {
        StreamEvent? oldest = _lines.GetValueOrDefault(stream)?.Before.Next;
        while (oldest is { AwaitedBy: <= 0 })
        {
            oldest = oldest.Next;
        }
        return oldest?.Offset ?? EndOffset;
    }

    /// <summary>Returns the follower with this id, or null if it was removed.</summary>
    public Follower? Find(long id) => _followers.FirstOrDefault(follower => follower.Id == id);

    /// <summary>Marks a follower as ended. Its unconsumed events stay buffered and hold back the checkpoint until the next sweep.</summary>
    public void End(Follower follower)
    {
        follower.HasEnded = true;
        _ended.Add(follower);
    }

    /// <summary>Removes ended followers and consumed events.</summary>
    public void Sweep()
    {
        foreach (Follower ended in _ended)
        {
            if (ended.HasEnded && _followers.Remove(ended))
            {
                ended.Leave();
            }
        }
        _ended.Clear();
        Trim();
    }

    /// <summary>Removes the oldest events that all followers have consumed.</summary>
    public void Trim()
    {
        while (_events.TryPeek(out StreamEvent? oldest) && oldest.AwaitedBy <= 0)
        {
            RemoveOldest();
        }
    }

    /// <summary>Evicts the oldest event. Followers that still need it switch to reading the log at their own pace.</summary>
    public void PushOut()
    {
        StreamEvent oldest = _events.Peek();
        Follower[] slow = [.. _lines[oldest.Stream].Followers.Where(follower => follower.Awaits(oldest))];
        Array.ForEach(slow, follower => follower.Leave());
        RemoveOldest();
        Array.ForEach(slow, readOn);
    }

    /// <summary>
    /// Clears the buffer and resumes at another offset. Followers catch up to it from the log, and discover any gap there.
    /// </summary>
    /// <param name="at">The next offset to read.</param>
    /// <param name="cut">Creates the error for followers that are already past that offset.</param>
    public void GoOnAt(Offset at, Func<StreamId, EventGapException> cut)
    {
        if (at == EndOffset)
        {
            return;
        }
        foreach (Follower follower in _followers)
        {
            follower.Leave();
            if (follower.Next > at)
            {
                follower.Fail(follower.IsIdleGuest ? null : cut(follower.Stream), at);
            }
        }
        _events.Clear();
        _lines.Clear();
        (SizeBytes, EndOffset, _checkpoint) = (0, at, Offset.Min(_checkpoint, at));
        Array.ForEach([.. _followers], readOn);
    }

    /// <summary>Gets or creates a stream's event list.</summary>
    public StreamLine LineOf(StreamId stream)
    {
        if (!_lines.TryGetValue(stream, out StreamLine? line))
        {
            _lines.Add(stream, line = new StreamLine(stream));
        }
        return line;
    }

    /// <summary>Removes a stream's event list if it has no followers or events.</summary>
    public void Left(StreamId stream, StreamLine line)
    {
        if (line.IsEmpty)
        {
            _lines.Remove(stream);
        }
    }

    private void RemoveOldest()
    {
        StreamEvent oldest = _events.Dequeue();
        SizeBytes -= oldest.SizeBytes;
        StreamLine line = _lines[oldest.Stream];
        line.Before = oldest;
        Left(oldest.Stream, line);
    }
}
