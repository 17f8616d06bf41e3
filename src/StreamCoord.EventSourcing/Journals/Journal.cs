using Orleans.EventSourcing;

namespace StreamCoord.EventSourcing.Journals;

/// <summary>
/// A grain's confirmed state and its pending events. Performs no I/O, and is used only on the grain's scheduler. As in Orleans' providers,
/// an exception from the grain's callbacks is logged, and the event still counts.
/// </summary>
internal sealed class Journal<TState, TEvent>(
    ILogViewAdaptorHost<TState, TEvent> grain,
    TState initial,
    ILogConsistencyProtocolServices services
)
    where TState : class, new()
    where TEvent : class
{
    // The results of conditional events that another writer has overtaken. Publish completes them, when the state is current.
    private readonly List<TaskCompletionSource<bool>> _overtaken = [];
    private Queue<PendingEvent<TEvent>> _pending = [];

    // Null until it is read, and after a change that it does not reflect.
    private TState? _tentative;

    // What has changed since the last Publish.
    private bool _isConfirmedChanged;
    private bool _isTentativeChanged;

    /// <summary>The state after all confirmed events.</summary>
    public TState Confirmed { get; private set; } = initial;

    /// <summary>The number of confirmed events since the log was last cleared.</summary>
    public int Version { get; private set; }

    public Type GrainType => grain.GetType();

    /// <summary>Whether the grain has failed to apply an event, so that corrected code would give another state.</summary>
    public bool IsFlawed { get; private set; }

    /// <summary>The unconfirmed events, oldest first.</summary>
    public IReadOnlyCollection<PendingEvent<TEvent>> Pending => _pending;

    /// <summary>The state after the pending events too.</summary>
    public TState Tentative => _tentative ??= _pending.Aggregate(services.DeepCopy(Confirmed), (state, next) => Apply(state, next.Event));

    /// <summary>Adds the events of one call.</summary>
    public void Raise(PendingEvent<TEvent>[] events)
    {
        events[^1].EndsCall = true;
        foreach (PendingEvent<TEvent> pending in events)
        {
            _pending.Enqueue(pending);
            _tentative = _tentative is null ? null : Apply(_tentative, pending.Event);
        }
        Guard(nameof(grain.OnViewChanged), () => grain.OnViewChanged(tentative: true, confirmed: false));
    }

    /// <summary>Whether the oldest pending event has this id.</summary>
    public bool IsNext(string? id) => _pending.TryPeek(out PendingEvent<TEvent>? next) && next.Id == id;

    /// <summary>Confirms the oldest pending event, and returns its id.</summary>
    public string ConfirmNext()
    {
        PendingEvent<TEvent> confirmed = _pending.Dequeue();
        Advance(confirmed.Event);
        if (confirmed.EndsCall)
        {
            confirmed.Result?.SetResult(true);
        }
        return confirmed.Id;
    }

    /// <summary>Applies another writer's event, or its tombstone for null. All pending conditional events fail.</summary>
    public void ApplyForeign(TEvent? foreign)
    {
        Advance(foreign);
        Overtake();
    }

    /// <summary>Takes a snapshot in place of the events up to its version.</summary>
    public void Restore(TState state, int version)
    {
        (Confirmed, Version, _isConfirmedChanged) = (state, version, true);
        Overtake();
    }

    private void Overtake()
    {
        (_tentative, _isTentativeChanged) = (null, true);
        if (_pending.Any(pending => pending.Result is not null))
        {
            _overtaken.AddRange(_pending.Select(pending => pending.Result).OfType<TaskCompletionSource<bool>>());
            _pending = new(_pending.Where(pending => pending.Result is null));
        }
    }

    /// <summary>Notifies the grain of the changes since the last call.</summary>
    public void Publish()
    {
        (bool tentative, bool confirmed) = (_isTentativeChanged, _isConfirmedChanged);
        (_isTentativeChanged, _isConfirmedChanged) = (false, false);
        _overtaken.ForEach(result => result.TrySetResult(false));
        _overtaken.Clear();
        if (confirmed)
        {
            Guard(nameof(grain.OnViewChanged), () => grain.OnViewChanged(tentative, confirmed));
        }
    }

    /// <summary>Fails all conditional events that have no result.</summary>
    public void Fail(Exception failure)
    {
        foreach (TaskCompletionSource<bool>? result in _pending.Select(pending => pending.Result).Concat(_overtaken))
        {
            result?.TrySetException(failure);
        }
    }

    /// <summary>Runs a callback of the grain, and logs its exception.</summary>
    public void Guard(string name, Action callback)
    {
        try
        {
            callback();
        }
#pragma warning disable CA1031 // The grain's code must not stop its journal.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            IsFlawed |= name == nameof(grain.UpdateView);
            services.CaughtUserCodeException(name, nameof(Journal<,>), failure);
        }
    }

    private void Advance(TEvent? applied)
    {
        Confirmed = Apply(Confirmed, applied);
        (Version, _isConfirmedChanged) = (applied is null ? 0 : Version + 1, true);
    }

    private TState Apply(TState state, TEvent? applied)
    {
        if (applied is null)
        {
            return new TState();
        }
        Guard(nameof(grain.UpdateView), () => grain.UpdateView(state, applied));
        return state;
    }
}
