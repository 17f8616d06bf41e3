namespace StreamCoord.Simulator.Networks;

/// <summary>Carries messages between processes. It delays and reorders them, and a cut loses or holds them, in one direction.</summary>
internal sealed class Network(World world)
{
    private readonly HashSet<(int From, int To)> _cuts = [];

    // The messages that met a cut, and that their sender's kernel still retransmits.
    private readonly List<(SimulatedProcess From, SimulatedProcess To, Action Deliver)> _held = [];
    private readonly int _heldPercent = world.Pick(10, 100);

    /// <summary>How many messages are lost with their connection. As many are late by up to several seconds.</summary>
    public double FaultPercent { get; set; }

    /// <summary>How many grain calls between silos fail for their caller, and arrive after it has tried again.</summary>
    public double LateCallPercent { get; set; }

    public bool IsCut(int from, int to) => _cuts.Contains((from, to));

    public bool Connects(Machine one, Machine other) => !IsCut(one.Number, other.Number) && !IsCut(other.Number, one.Number);

    public void Cut(int from, int to) => _ = from != to && _cuts.Add((from, to));

    /// <summary>Cuts a machine from others in both directions.</summary>
    public void Isolate(int machine, IEnumerable<Machine> others)
    {
        foreach (Machine other in others)
        {
            Cut(machine, other.Number);
            Cut(other.Number, machine);
        }
    }

    public void Heal()
    {
        _cuts.Clear();
        _held.ForEach(message => message.To.After(world.Between(0, 500), message.Deliver));
        _held.Clear();
    }

    /// <summary>Sends a message. <paramref name="reset"/> runs in the sender if it learns that its connection is gone.</summary>
    public void Send(SimulatedProcess from, SimulatedProcess to, Action deliver, Action? reset = null)
    {
        if (!from.IsAlive)
        {
            return;
        }
        if (from == to)
        {
            to.After(0.01, deliver);
        }
        else if (IsCut(from.Machine, to.Machine))
        {
            _held.AddRange(world.Chance(_heldPercent) ? [(from, to, deliver)] : []);
        }
        else if (!to.IsAlive || world.Chance(FaultPercent))
        {
            // The message may have arrived, or may still arrive, although the connection broke.
            from.After(DelayMs(), reset ?? (() => { }));
            to.After(world.Pick(DelayMs(), world.Between(0, 3_000)), world.Chance(50) ? deliver : () => { });
        }
        else
        {
            to.After(DelayMs(), deliver);
        }
    }

    /// <summary>Calls a method in another process, as Orleans does: without retries, and with a timeout.</summary>
    public Task<T> CallAsync<T>(SimulatedProcess from, SimulatedProcess to, int timeoutMs, Func<Task<T>> method)
    {
        var reply = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        from.After(timeoutMs, () => Fail("The call timed out."));
        Send(from, to, () => _ = ServeAsync(), () => Fail("The connection was reset."));
        return reply.Task;

        void Fail(string reason) => _ = !reply.Task.IsCompleted && reply.TrySetException(new TimeoutException(reason));

        async Task ServeAsync()
        {
            try
            {
                T result = await method();
                Send(to, from, () => reply.TrySetResult(result));
            }
#pragma warning disable CA1031 // The caller receives every exception.
            catch (Exception exception)
#pragma warning restore CA1031
            {
                Send(to, from, () => reply.TrySetException(exception));
            }
        }
    }

    private double DelayMs() => world.Between(0.1, 3) + (world.Chance(FaultPercent) ? world.Between(0, world.Pick(300, 3_000)) : 0);
}
