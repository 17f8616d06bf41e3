namespace StreamCoord.Tables.Tests.Harness;

/// <summary>Runs tasks on one thread. At each gate, a seed decides which goes on next, and whether its call fails.</summary>
internal sealed class Interleaving(Random random) : SynchronizationContext
{
    private readonly Queue<Action> _ready = [];
    private readonly List<(TaskCompletionSource Gate, Actor Actor)> _waiting = [];
    private readonly AsyncLocal<Actor> _current = new();

    public double FailureRate { get; set; }

    public override void Post(SendOrPostCallback d, object? state) => _ready.Enqueue(() => d(state));

    public Task GateAsync()
    {
        var gate = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _waiting.Add((gate, _current.Value!));
        return gate.Task;
    }

    /// <summary>Starts work, with all the tasks that it starts, as one actor.</summary>
    public Actor Start(Func<Task> work)
    {
        var actor = _current.Value = new Actor();
        Run(() => actor.Work = work());
        return actor;
    }

    /// <summary>Lets one call go on. Returns false if none can.</summary>
    public bool Step()
    {
        (TaskCompletionSource Gate, Actor Actor)[] running = [.. _waiting.Where(each => !each.Actor.IsPaused)];
        if (running.Length == 0)
        {
            return false;
        }
        (TaskCompletionSource gate, _) = running[random.Next(running.Length)];
        _waiting.RemoveAll(each => each.Gate == gate);
        Run(random.NextDouble() < FailureRate ? () => gate.SetException(new IOException("A planted failure.")) : gate.SetResult);
        return true;
    }

    /// <summary>Runs work to its end, and throws its failure.</summary>
    public void Complete(Func<Task> work)
    {
        Actor actor = Start(work);
        while (!actor.Work.IsCompleted)
        {
            Assert.True(Step(), "The work is stuck.");
        }
        actor.Work.GetAwaiter().GetResult();
    }

    private void Run(Action action)
    {
        SynchronizationContext? outer = Current;
        SetSynchronizationContext(this);
        try
        {
            for (Action? next = action; next is not null; _ready.TryDequeue(out next))
            {
                next();
            }
        }
        finally
        {
            SetSynchronizationContext(outer);
        }
    }

    /// <summary>A process. One that is paused for ever has crashed.</summary>
    internal sealed class Actor
    {
        public Task Work { get; set; } = Task.CompletedTask;

        public bool IsPaused { get; set; }
    }
}
