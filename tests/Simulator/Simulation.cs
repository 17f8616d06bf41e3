using System.Diagnostics;
using System.Diagnostics.Metrics;
using StreamCoord.Simulator.Schedules;
using StreamCoord.Simulator.Workloads;

namespace StreamCoord.Simulator;

/// <summary>Runs the schedules of consecutive seeds, and prints their results.</summary>
internal sealed class Simulation(int firstSeed, int count, int failuresMax, bool isTraced, string? kind, string? only)
{
    private readonly Dictionary<string, long> _activity = [];
    private readonly HashSet<Meter> _meters = [];
    private ulong _fingerprint;
    private int _seed;
    private int _runCount;
    private int _failureCount;
    private volatile bool _isInterrupted;

    /// <summary>Returns the exit code.</summary>
    public int Run()
    {
        // The runtime keeps a meter, and so its silo, until it is disposed. A killed silo disposes nothing.
        using var listener = new MeterListener { InstrumentPublished = (instrument, _) => _meters.Add(instrument.Meter) };
        listener.Start();
        // The first Ctrl-C ends a long run after its current schedule, so that its results are printed.
        Console.CancelKeyPress += (_, press) => (press.Cancel, _isInterrupted) = (!_isInterrupted, true);
        long started = Stopwatch.GetTimestamp();
        using var driver = new Driver(RunAll().GetEnumerator());
        if (!driver.Run())
        {
            Report("An event does not end: a pool thread waits for the disk, or a loop never yields.");
        }
        Console.WriteLine(string.Join(", ", _activity.Select(each => $"{each.Value} {each.Key}")));
        Console.WriteLine(
            $"{_runCount} schedules from seed {firstSeed} in {Stopwatch.GetElapsedTime(started).TotalSeconds:F1} s: "
                + $"{_failureCount} failed, fingerprint {_fingerprint:x16}"
        );
        return _failureCount > 0 ? 1
            : _isInterrupted ? 130
            : 0;
    }

    private IEnumerable<(World, Func<bool>)> RunAll()
    {
        for (; _runCount < count && _failureCount < failuresMax && !_isInterrupted; _runCount++)
        {
            _seed = unchecked(firstSeed + _runCount);
            var world = new World(_seed, isTraced ? Console.Out : null);
            ISchedule schedule = kind switch
            {
                "--brokers" => new BrokerSchedule(world, Focus.Kafka, only),
                "--undo" => new BrokerSchedule(world, Focus.Undo),
                "--znodes" => new BrokerSchedule(world, Focus.ZooKeeper),
                "--apps" => new BrokerSchedule(world, Focus.Apps, only),
                "--echoes" => new BrokerSchedule(world, Focus.Echoes, only),
                "--backups" => new IncrementalSchedule(world),
                "--sizes" => new SizeSchedule(world),
                "--leases" => new LeaseSchedule(world),
                _ => new Schedule(world, kind == "--keys"),
            };
            world.After(0, () => world.Spawn(schedule.RunAsync));
            yield return (world, () => schedule.IsOver);

            _fingerprint = ulong.RotateLeft(_fingerprint, 1) ^ world.Fingerprint;
            foreach ((string name, int times) in schedule.Activity)
            {
                _activity[name] = _activity.GetValueOrDefault(name) + times;
            }
            if (world.Failure is { } failure)
            {
                Report($"{schedule.Cluster.Setup}. {failure}");
            }
            CleanUp(schedule.Cluster);
            // Lets the thread pool finish what the processes have left, before the next world begins.
            yield return (world, () => true);
        }
    }

    private void CleanUp(Cluster cluster)
    {
        cluster.ShutDown();
        Coroutine.FinishAll();
        foreach (Meter meter in _meters.Where(meter => meter.Name.StartsWith("StreamCoord", StringComparison.Ordinal)).ToArray())
        {
            meter.Dispose();
        }
        _meters.Clear();
    }

    private void Report(string failure)
    {
        _failureCount++;
        Console.WriteLine($"Seed {_seed} fails: {failure}");
        string options = (kind is null ? "" : $" {kind}") + (only is null ? "" : $" --only {only}");
        Console.WriteLine($"  To repeat it: tests/simulate.sh --seed {_seed}{options} --trace");
    }
}
