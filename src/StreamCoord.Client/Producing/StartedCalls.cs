namespace StreamCoord.Client.Producing;

/// <summary>
/// Counts a producer's calls that have started, but whose records are not in a batch yet, so that a flush can wait for them. Safe for
/// concurrent use.
/// </summary>
internal sealed class StartedCalls
{
    // Guards _current, _earlier and the counts of all groups.
    private readonly Lock _gate = new();

    // The calls since the last wait. Later calls join another group, so that they cannot prolong a wait.
    private Group _current = new();
    private Task _earlier = Task.CompletedTask;

    /// <summary>Counts a call until the result is disposed.</summary>
    public Call Begin()
    {
        lock (_gate)
        {
            _current.Count++;
            return new Call(this, _current);
        }
    }

    /// <summary>Completes when all calls that have begun so far have ended.</summary>
    public Task WaitAsync()
    {
        lock (_gate)
        {
            if (_current.Count > 0)
            {
                (_earlier, _current) = (Task.WhenAll(_earlier, _current.Task), new Group());
            }
            return _earlier;
        }
    }

    private void End(Group group)
    {
        lock (_gate)
        {
            if (--group.Count == 0 && group != _current)
            {
                group.SetResult();
            }
        }
    }

    /// <summary>One counted call. The default value counts none.</summary>
    internal readonly struct Call(StartedCalls? calls, Group group) : IDisposable
    {
        public void Dispose() => calls?.End(group);
    }

    internal sealed class Group() : TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public int Count { get; set; }
    }
}
