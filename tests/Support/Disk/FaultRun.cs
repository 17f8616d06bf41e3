namespace StreamCoord.TestSupport.Disk;

/// <summary>One run of a <see cref="FaultSweep"/>. For one caller, whose disk calls may come from any thread.</summary>
/// <typeparam name="T">What the sequence promises.</typeparam>
public sealed class FaultRun<T>
{
    private readonly int _failures;
    private readonly Random _random;

    // The disks and promises that the sweep has met. Most calls change nothing, and most runs end alike.
    private readonly HashSet<(int, string?)> _seen;

    // The calls before the first failure; negative afterwards. Guarded by the disk's lock.
    private int _callsLeft;
    private volatile bool _isArmed;

    internal FaultRun(int call, int failures, bool isDenied, Random random, HashSet<(int, string?)> seen)
    {
        (_callsLeft, _failures, _random, _seen) = (call, failures, random, seen);
        Disk = new SimulatedDisk { Fails = Fails, Denies = isDenied };
    }

    public SimulatedDisk Disk { get; }

    /// <summary>What must hold after a crash from now on.</summary>
    public T Promised { get; set; } = default!;

    internal string? Failed { get; private set; }

    internal System.Collections.Concurrent.ConcurrentQueue<(string Step, SimulatedDisk Disk, T Promised)> Crashes { get; } = [];

    /// <summary>Ends the preparation: from now on, calls may fail.</summary>
    public void Arm() => _isArmed = true;

    /// <summary>Ends the sequence with one more crash.</summary>
    public void Disarm()
    {
        if (_isArmed)
        {
            _isArmed = false;
            Crash("the end");
        }
    }

    /// <summary>Repeats a step while the injected failures can explain its <see cref="IOException"/>.</summary>
    public async Task RetryAsync(Func<Task> step)
    {
        for (int attempt = 0; ; attempt++)
        {
            try
            {
                await step();
                return;
            }
            catch (IOException) when (Failed is not null && attempt < _failures) { }
        }
    }

    /// <inheritdoc cref="RetryAsync(Func{Task})"/>
    public Task RetryAsync(Action step) => RetryAsync(() => Task.Run(step));

    private bool Fails(string call, string path)
    {
        if (!_isArmed || _callsLeft-- > 0)
        {
            return false;
        }
        string step = $"{call} {Path.GetFileName(path)}";
        Failed ??= step;
        if (call is not ("read" or "list" or "find"))
        {
            Crash($"later call {-_callsLeft - 1} ({step})");
        }
        return -_callsLeft <= _failures;
    }

    private void Crash(string step)
    {
        T promised = Promised;
        Keep($"a kill before {step}", Disk.Copy(), promised);
        Keep($"a power failure before {step}", Disk.Crash(_random), promised);
        Keep($"the loss of all unflushed changes before {step}", Disk.CopyFlushed(), promised);
    }

    private void Keep(string step, SimulatedDisk disk, T promised)
    {
        var hash = new HashCode();
        foreach (string path in disk.Find(""))
        {
            hash.Add(path);
            hash.AddBytes(disk.Read(path));
        }
        lock (_seen)
        {
            if (_seen.Add((hash.ToHashCode(), promised?.ToString())))
            {
                Crashes.Enqueue((step, disk, promised));
            }
        }
    }
}
