using System.Diagnostics.CodeAnalysis;

namespace StreamCoord.Streaming.Reading;

/// <summary>
/// One subscriber's position in its stream. Gets events from the <see cref="Backlog"/> or, while lagging, from catch-up reads of the log.
/// Events count as consumed when the next ones are requested. Not thread-safe.
/// </summary>
internal sealed class Follower
{
    /// <summary>The size of the catch-up buffer. Exceeded by at most one event.</summary>
    private const int ReadAheadBytes = 1024 * 1024;

    private readonly Backlog _backlog;
    private readonly Offset _owedFrom;
    private readonly Queue<StreamEvent> _read = [];
    private readonly List<StreamEvent> _inHand = [];
    private readonly Queue<Exception> _problems = [];
    private StreamLine? _line;
    private StreamEvent? _at;
    private Exception? _failure;
    private bool _isInHandAwaited;
    private bool _repeats;
    private int _readBytes;

    /// <summary>Creates a follower that is not yet attached to the backlog.</summary>
    /// <param name="id">A positive id, unique within the partition.</param>
    /// <param name="backlog">The partition's events.</param>
    /// <param name="stream">The stream.</param>
    /// <param name="from">The first offset to deliver.</param>
    /// <param name="owedFrom">Events below this offset are replays and do not hold back the checkpoint.</param>
    public Follower(long id, Backlog backlog, StreamId stream, Offset from, Offset owedFrom) =>
        (Id, _backlog, Stream, Next, _owedFrom) = (id, backlog, stream, from, owedFrom);

    /// <summary>The follower's id.</summary>
    public long Id { get; }

    /// <summary>The stream.</summary>
    public StreamId Stream { get; }

    /// <summary>The next offset to read for this follower.</summary>
    public Offset Next { get; private set; }

    /// <summary>Whether the follower is detached from the backlog and must catch up from the log.</summary>
    public bool IsBehind => _line is null;

    /// <summary>Whether a catch-up read should start.</summary>
    public bool WantsRead => MayRead && _readBytes <= ReadAheadBytes / 2;

    /// <summary>Whether the follower needs more records from the log and has room for them.</summary>
    public bool MayRead => IsBehind && !HasEnded && _failure is null && _readBytes < ReadAheadBytes && Next < _backlog.StartOffset;

    /// <summary>Whether its cursor was disposed; see <see cref="Backlog.End"/>.</summary>
    public bool HasEnded { get; set; }

    /// <summary>True while it follows a stream of another partition, and has not had an event from this one.</summary>
    public bool IsIdleGuest { get; set; }

    /// <summary>Whether events were taken, but are not consumed yet.</summary>
    public bool HasInHand => _inHand.Count > 0;

    /// <summary>While catching up: the first unconsumed offset that holds back the checkpoint.</summary>
    public Offset Owed =>
        Offset.Max(
            _owedFrom,
            _inHand.Count > 0 ? _inHand[0].Offset
                : _read.TryPeek(out StreamEvent? first) ? first.Offset
                : Next
        );

    /// <summary>Marks the previous events as consumed and returns the next ones. Empty if none are available.</summary>
    /// <param name="eventsMax">The maximum number of events.</param>
    /// <exception cref="Exception">An error for the subscriber, thrown once; see <see cref="Report"/> and <see cref="Fail"/>.</exception>
    public StreamEvent[] Take(int eventsMax)
    {
        if (_repeats)
        {
            _repeats = false;
            return [.. _inHand];
        }
        Finish();
        if (_problems.TryDequeue(out Exception? problem))
        {
            throw problem;
        }
        if (_failure is { } failure && _read.Count == 0)
        {
            _failure = null;
            throw failure;
        }
        while (_inHand.Count < eventsMax && TryTake(out StreamEvent? taken))
        {
            _inHand.Add(taken);
        }
        _isInHandAwaited = !IsBehind;
        IsIdleGuest &= _inHand.Count == 0;
        return [.. _inHand];
    }

    /// <summary>Makes the next <see cref="Take"/> return the previous events again.</summary>
    public void Repeat() => _repeats = true;

    /// <summary>Attaches to the backlog if the follower has caught up with its start.</summary>
    public bool TryJoin()
    {
        if (Next < _backlog.StartOffset)
        {
            return false;
        }
        _line = _backlog.LineOf(Stream);
        _line.Followers.Add(this);
        _at = _line.Before;
        while (_at.Next is { } passed && passed.Offset < Next)
        {
            _at = passed;
        }
        for (StreamEvent? coming = _at.Next; coming is not null; coming = coming.Next)
        {
            coming.AwaitedBy++;
        }
        return true;
    }

    /// <summary>Detaches from the backlog.</summary>
    public void Leave()
    {
        if (_line is not { } line)
        {
            return;
        }
        Next = Offset.Max(Next, _at!.Next?.Offset ?? _backlog.EndOffset);
        for (StreamEvent? coming = _at.Next; coming is not null; coming = coming.Next)
        {
            coming.AwaitedBy--;
        }
        ReleaseInHand();
        (_line, _at) = (null, null);
        line.Followers.Remove(this);
        _backlog.Left(Stream, line);
    }

    /// <summary>Whether the follower has yet to consume a backlog event.</summary>
    public bool Awaits(StreamEvent one) => one.Offset >= Next || _inHand.Contains(one);

    /// <summary>Buffers an event from a catch-up read.</summary>
    public void Add(Offset offset, ReadOnlyMemory<byte>? value)
    {
        var read = new StreamEvent(Stream, offset, value);
        _read.Enqueue(read);
        _readBytes += read.SizeBytes;
        Next = offset + 1;
    }

    /// <summary>Records that the catch-up read has reached an offset.</summary>
    public void Advance(Offset next) => Next = Offset.Max(Next, next);

    /// <summary>Queues an error that the subscriber receives before any further events.</summary>
    public void Report(Exception problem) => _problems.Enqueue(problem);

    /// <summary>Moves the follower to another offset. The subscriber receives the error after the events already buffered.</summary>
    public void Fail(Exception? failure, Offset resumeAt) => (_failure, Next) = (failure, resumeAt);

    private bool TryTake([NotNullWhen(true)] out StreamEvent? taken)
    {
        if (_line is null)
        {
            // A batch never mixes catch-up and backlog events, because only backlog events are reference-counted.
            if (_read.TryDequeue(out taken))
            {
                _readBytes -= taken.SizeBytes;
                return true;
            }
            if (_failure is not null || _inHand.Count > 0 || !TryJoin())
            {
                return false;
            }
        }
        while (_at!.Next is { } next)
        {
            _at = next;
            if (next.Offset >= Next)
            {
                Next = next.Offset + 1;
                taken = next;
                return true;
            }
            next.AwaitedBy--;
        }
        taken = null;
        return false;
    }

    private void Finish()
    {
        ReleaseInHand();
        _inHand.Clear();
    }

    private void ReleaseInHand()
    {
        if (_isInHandAwaited)
        {
            _inHand.ForEach(taken => taken.AwaitedBy--);
            _isInHandAwaited = false;
        }
    }
}
