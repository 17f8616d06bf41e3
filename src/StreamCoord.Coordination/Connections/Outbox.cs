using System.Globalization;
using StreamCoord.ZNodes;

namespace StreamCoord.Coordination.Connections;

/// <summary>
/// Orders one connection's responses and watch events. Responses are sent in request order. A response with zxid z is sent after all events
/// up to z and before all later ones. Events are held while a request is pending, and sent immediately otherwise. So a client receives an
/// event before it reads the new data, and never reads data older than an event it has received.
/// </summary>
/// <remarks>
/// <para>All methods are thread-safe and non-blocking. Only the drain delivers to the sink, and at most one drain runs at a time. A
/// sink that throws breaks the connection. The drain pauses while an <see cref="IPacedSink"/> is not writable.</para>
/// <para>The caller must queue all events up to zxid z before it completes a response with zxid z. It must also evaluate each request after
/// <see cref="Begin"/>, on a state no older than that of the previous request.</para>
/// </remarks>
public sealed class Outbox
{
    /// <summary>The maximum number of sink calls between flushes.</summary>
    private const int UnflushedMax = 1_024;

    /// <summary>The event queue is trimmed when it empties, if its capacity exceeds this.</summary>
    private const int KeptMax = 64;

    // Guards all mutable state, including the slots, except as noted. Never held while calling the sink or the scheduler.
    private readonly Lock _gate = new();

    // Requests whose responses are not yet sent, in request order. An incomplete head blocks all output.
    private readonly Queue<OutboxSlot> _requests = new();

    // Events not yet sent, in zxid order. At most _eventsMax.
    private readonly Queue<WatchEvent> _events = new();
    private readonly IConnectionSink _sink;
    private readonly IPacedSink? _paced;
    private readonly Action<Action> _schedule;
    private readonly Action _drain;
    private readonly int _eventsMax;

    // The zxid of the last event received. Never decreases.
    private Zxid _newestEvent;

    // The break reason, until the drain passes it to the sink. Cleared by Close.
    private string? _brokenReason;

    // Set permanently by Break, Close or overflow. Both queues then stay empty.
    private bool _isEnded;

    // True from scheduling a drain until it finds nothing to send. Ensures a single drain.
    private bool _isDraining;

    // True while the drain waits for the paced sink. Implies _isDraining.
    private bool _isPaused;

    // Deliveries since the last flush. Accessed only by the drain, without the lock.
    private int _unflushed;

    /// <summary>Creates an empty outbox.</summary>
    /// <param name="sink">Receives the responses and events.</param>
    /// <param name="schedule">Schedules an action on another thread. Must not throw.</param>
    /// <param name="eventsMax">
    /// The maximum number of queued events, at least 1. Exceeding it breaks the connection, because the client is too slow. Replayed events
    /// do not count: their request bounds them. A higher <see cref="IPacedSink.EventsMax"/> takes precedence.
    /// </param>
    public Outbox(IConnectionSink sink, Action<Action> schedule, int eventsMax)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(eventsMax);
        (_sink, _paced, _schedule, _drain) = (sink, sink as IPacedSink, schedule, Drain);
        _eventsMax = Math.Max(eventsMax, _paced?.EventsMax ?? 0);
    }

    /// <summary>
    /// Keeps output back, so that the caller can send it without a change of threads. Returns false if a drain is running. Otherwise the
    /// caller must call <see cref="Release"/> before it waits for anything.
    /// </summary>
    public bool TryHold()
    {
        lock (_gate)
        {
            return TryStartDrain();
        }
    }

    /// <summary>Ends <see cref="TryHold"/>, and delivers on this thread whatever is ready.</summary>
    public void Release() => Drain();

    /// <summary>Reserves the next response slot. Must be called in request order.</summary>
    /// <param name="tag">Returned with the response.</param>
    public OutboxSlot Begin(long tag)
    {
        var slot = new OutboxSlot(tag, _paced?.TakeRequest());
        lock (_gate)
        {
            if (!_isEnded)
            {
                _requests.Enqueue(slot);
            }
        }
        return slot;
    }

    /// <summary>Sets a request's response. Call once per slot.</summary>
    public void Complete(OutboxSlot slot, ZNodeReply reply)
    {
        slot.Request?.Completed(reply);
        lock (_gate)
        {
            Invariant.Holds(slot.Reply is null);
            slot.Reply = reply;
            if (!_requests.TryPeek(out OutboxSlot? head) || head != slot || !TryStartDrain())
            {
                return;
            }
        }
        _schedule(_drain);
    }

    /// <summary>Queues an event. Zxids must not decrease between calls.</summary>
    public void Event(WatchEvent watchEvent)
    {
        Action next = _drain;
        lock (_gate)
        {
            if (_isEnded)
            {
                return;
            }
            Invariant.Holds(watchEvent.Zxid >= _newestEvent);
            _newestEvent = watchEvent.Zxid;
            if (_isPaused && _events.Count >= _paced!.EventsMax)
            {
                // The drain cannot report this, because it may never resume.
                EndLocked(null);
                next = _paced.Overflowed;
            }
            else if (_events.Count == _eventsMax)
            {
                EndLocked(string.Create(CultureInfo.InvariantCulture, $"The client is too slow: {_eventsMax} watch events are queued."));
            }
            else
            {
                _events.Enqueue(watchEvent);
                if (_requests.TryPeek(out OutboxSlot? head) && head.Reply is null)
                {
                    return;
                }
            }
            if (ReferenceEquals(next, _drain) && !TryStartDrain())
            {
                return;
            }
        }
        _schedule(next);
    }

    /// <summary>
    /// Adds an event that the client missed while disconnected. It is sent just before the response in the slot, which must still be
    /// pending.
    /// </summary>
    public void EventReplayed(OutboxSlot slot, WatchEvent watchEvent)
    {
        lock (_gate)
        {
            Invariant.Holds(slot.Reply is null);
            (slot.Replayed ??= new Queue<WatchEvent>()).Enqueue(watchEvent);
        }
    }

    /// <summary>Ends the outbox, drops unsent output and passes the reason to the sink, once. Later calls have no effect.</summary>
    public void Break(string reason)
    {
        lock (_gate)
        {
            if (_isEnded)
            {
                return;
            }
            EndLocked(reason);
            if (!TryStartDrain())
            {
                return;
            }
        }
        _schedule(_drain);
    }

    /// <summary>
    /// Ends the outbox and drops unsent output without notifying the sink. A sink call in progress completes, but none follows.
    /// </summary>
    public void Close()
    {
        lock (_gate)
        {
            EndLocked(null);
        }
    }

    private void EndLocked(string? reason)
    {
        (_isEnded, _brokenReason) = (true, reason);
        _requests.Clear();
        _events.Clear();
    }

    private bool TryStartDrain()
    {
        bool isNew = !_isDraining;
        _isDraining = true;
        return isNew;
    }

    private void Drain()
    {
        for (Output output = Take(_unflushed); output.Kind != OutputKind.None; output = Take(_unflushed))
        {
            Deliver(output);
            _unflushed = output.Kind == OutputKind.Flush ? 0 : _unflushed + 1;
            if (_paced?.Writable is { IsCompleted: false } writable)
            {
                lock (_gate)
                {
                    _isPaused = true;
                }
                writable.ConfigureAwait(false).GetAwaiter().UnsafeOnCompleted(_drain);
                return;
            }
        }
    }

    private Output Take(int unflushed)
    {
        lock (_gate)
        {
            _isPaused = false;
            Output output =
                _isEnded ? TakeReason()
                : unflushed < UnflushedMax ? TakeNext()
                : default;
            if (output.Kind == OutputKind.None && unflushed > 0 && !_isEnded)
            {
                output = new Output(OutputKind.Flush);
            }
            _isDraining = output.Kind != OutputKind.None;
            return output;
        }
    }

    private Output TakeReason()
    {
        string? reason = _brokenReason;
        _brokenReason = null;
        return reason is null ? default : new Output(OutputKind.Broken) { Reason = reason };
    }

    private Output TakeNext()
    {
        OutboxSlot? head = _requests.TryPeek(out OutboxSlot? first) ? first : null;
        if (head is not null && head.Reply is null)
        {
            return default;
        }
        if (_events.TryPeek(out WatchEvent? next) && (head is null || next.Zxid <= head.Reply!.Zxid))
        {
            return new Output(OutputKind.Event) { Event = TakeEvent() };
        }
        if (head is null)
        {
            return default;
        }
        if (head.Replayed is not null && head.Replayed.TryDequeue(out WatchEvent? replayed))
        {
            return new Output(OutputKind.Replayed) { Event = replayed };
        }
        return new Output(OutputKind.Reply) { Slot = _requests.Dequeue() };
    }

    private WatchEvent TakeEvent()
    {
        WatchEvent next = _events.Dequeue();
        if (_events.Count == 0 && _events.Capacity > KeptMax)
        {
            _events.TrimExcess();
        }
        return next;
    }

    private void Deliver(in Output output)
    {
        try
        {
            switch (output.Kind)
            {
                case OutputKind.Event or OutputKind.Replayed:
                    _sink.Event(output.Event!, output.Kind == OutputKind.Replayed);
                    break;
                case OutputKind.Reply when output.Slot!.Request is { } request:
                    request.Deliver(output.Slot.Reply!);
                    break;
                case OutputKind.Reply:
                    _sink.Reply(output.Slot!.Tag, output.Slot.Reply!);
                    break;
                case OutputKind.Flush:
                    _sink.Flush();
                    break;
                case OutputKind.Broken:
                    _sink.Broken(output.Reason!);
                    break;
            }
        }
#pragma warning disable CA1031 // Any sink failure breaks this connection only.
        catch (Exception e)
#pragma warning restore CA1031
        {
            Break($"The connection cannot be written to: {e.Message}");
        }
    }

    private enum OutputKind
    {
        None,
        Event,
        Replayed,
        Reply,
        Flush,
        Broken,
    }

    /// <summary>One call of the sink.</summary>
    private readonly record struct Output(OutputKind Kind)
    {
        public WatchEvent? Event { get; init; }

        public OutboxSlot? Slot { get; init; }

        public string? Reason { get; init; }
    }
}

/// <summary>One request's position in an <see cref="Outbox"/>. Accessed only by that outbox.</summary>
public sealed class OutboxSlot
{
    internal OutboxSlot(long tag, IPacedRequest? request) => (Tag, Request) = (tag, request);

    internal long Tag { get; }

    /// <summary>The state of a paced sink, or null for other sinks.</summary>
    internal IPacedRequest? Request { get; }

    /// <summary>Null until the request completes.</summary>
    internal ZNodeReply? Reply { get; set; }

    /// <summary>The events to send just before the response, or null.</summary>
    internal Queue<WatchEvent>? Replayed { get; set; }
}
