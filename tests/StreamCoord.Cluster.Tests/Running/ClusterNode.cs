using System.Diagnostics;
using System.Text;
using System.Text.Json;
using StreamCoord.Cluster.Tests.Faults;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Cluster.Tests.Running;

/// <summary>
/// A cluster node: its data directory and the successive processes that use it. Like a service manager, it restarts a process that exits
/// unexpectedly. Owns the directory and the processes. Thread-safe.
/// </summary>
internal sealed class ClusterNode : IAsyncDisposable
{
    private const int LastWords = 25;
    private const string NoStart = "did not start";
    private static readonly string[] ListenerKeys = ["Http:Endpoint", "Kafka:Endpoint", "ZooKeeper:Endpoint", "Orleans:GatewayEndpoint"];
    private static readonly TimeSpan SlowStop = TimeSpan.FromSeconds(4);
    private static readonly TimeSpan LookInterval = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan PauseAfterAFailedStart = TimeSpan.FromMilliseconds(500);

    private readonly SiloPlace _place;
    private readonly WallClock _clock;
    private readonly string[] _listeners;
    private readonly List<SiloProcess> _processes = [];
    private readonly List<string> _events = [];
    private readonly CancellationTokenSource _stopping = new();
    private readonly SemaphoreSlim _turn = new(1, 1);
    private readonly Task _supervising;
    private volatile SiloProcess? _current;
    private volatile bool _isWanted;
    private volatile bool _serves;
    private int _eventsTaken;
    private volatile string? _kafka;
    private volatile string? _zooKeeper;
    private volatile string? _gateway;

    public ClusterNode(int number, string dataDirectory, SiloPlace place, WallClock clock, string[] options)
    {
        (Number, DataDirectory, _place, _clock, Options) = (number, dataDirectory, clock.At(place), clock, options);
        // Clients must find the silo again after a restart, also after one that the silo does by itself.
        _listeners = place.UsesDefaultListeners
            ? []
            :
            [
                .. ListenerKeys.Zip(QuorumAddresses.ChoosePorts(ListenerKeys.Length), (key, port) =>
                    $"--StreamCoord:{key}={place.Address}:{port}"
                ),
            ];
        _supervising = Task.Run(SuperviseAsync);
    }

    public int Number { get; }

    public string DataDirectory { get; }

    /// <summary>The options of the next process.</summary>
    public IReadOnlyList<string> Options { get; set; }

    /// <summary>The silo assembly for the next process, or null for the current build.</summary>
    public string? Build { get; set; }

    /// <summary>True while a process that has reported ready is running, paused or restarting itself.</summary>
    public bool Serves => _serves && _current is { HasExited: false };

    /// <summary>A client for the HTTP listener, or null while the node is not serving.</summary>
    public HttpClient? Http => Serves ? _current?.Http : null;

    /// <summary>The last known Kafka endpoint.</summary>
    public string? Kafka => _kafka;

    /// <summary>The last known ZooKeeper endpoint.</summary>
    public string? ZooKeeper => _zooKeeper;

    /// <summary>The Orleans gateway endpoint. Set at the first start and kept across restarts.</summary>
    public string? Gateway => _gateway;

    /// <summary>The number of unexpected process exits.</summary>
    public int UnwantedExits { get; private set; }

    /// <summary>How often a process has restarted itself, because it was declared dead or could not rejoin.</summary>
    public int OwnRestarts => Output.AsSpan().Count("The silo restarts.");

    /// <summary>The output of all the node's processes. It only grows.</summary>
    public string Output
    {
        get
        {
            lock (_processes)
            {
                return string.Concat(_processes.Select(process => process.Output));
            }
        }
    }

    /// <summary>The output of all the node's processes, and the test's actions on them.</summary>
    public string Log
    {
        get
        {
            lock (_processes)
            {
                var text = new StringBuilder();
                for (int i = 0; i < _processes.Count; i++)
                {
                    text.AppendLine(FormattableString.Invariant($"--- node {Number}, process {i + 1}, id {_processes[i].Id}"))
                        .Append(_processes[i].Output);
                }
                return text.AppendJoin('\n', _events).AppendLine().ToString();
            }
        }
    }

    /// <summary>The latest process's log since shutdown was requested.</summary>
    public string LogOfItsStop
    {
        get
        {
            lock (_processes)
            {
                string output = _processes[^1].Output;
                return output[Math.Max(0, output.IndexOf("Stopping: requests", StringComparison.Ordinal))..];
            }
        }
    }

    /// <summary>Returns the actions on this node and their results since the last call.</summary>
    public string TakeEvents()
    {
        lock (_processes)
        {
            string text = string.Join('\n', _events.Skip(_eventsTaken));
            _eventsTaken = _events.Count;
            return text;
        }
    }

    /// <summary>Requests that the node be kept running. Returns immediately.</summary>
    public void Start() => _isWanted = true;

    /// <summary>Starts the node, expecting startup to fail. Returns its output and leaves it stopped.</summary>
    public async Task<string> StartRefusedAsync()
    {
        int before = _events.Count;
        Start();
        await Poll.UntilAsync(() => FindRefusal(before) is not null || Serves);
        string? refusal = FindRefusal(before);
        Assert.True(refusal is not null, $"Node {Number} serves.");
        await TerminateAsync();
        return refusal;
    }

    /// <summary>kill -9.</summary>
    public async Task KillAsync()
    {
        _isWanted = false;
        if (_current is { HasExited: false } silo)
        {
            // Also kills a process that is shutting down gracefully.
            Note("killed");
            await silo.KillAsync();
        }
        await EndAsync("killed", silo => silo.KillAsync());
    }

    /// <summary>Sends SIGTERM and waits for the process to exit.</summary>
    public Task TerminateAsync() => EndAsync("terminated", async silo =>
        {
            long since = Stopwatch.GetTimestamp();
            int exitCode = await silo.StopAsync();
            TimeSpan took = Stopwatch.GetElapsedTime(since);
            string output = silo.Output;
            string tail =
                took > SlowStop
                    ? $"; its last words:\n{output[Math.Max(0, output.IndexOf("Stopping: requests", StringComparison.Ordinal))..]}"
                    : "";
            Note(FormattableString.Invariant($"exit code {exitCode} after {took.TotalMilliseconds:0} ms{tail}"));
        });

    /// <summary>Offsets the node's wall clock from the system clock until the next call or restart.</summary>
    public void SetClock(TimeSpan difference)
    {
        Note($"clock set to {difference} from the machine's");
        _clock.Set(difference);
    }

    /// <summary>Slows down the node's disk until the next call.</summary>
    public void DelayWrites(TimeSpan delay)
    {
        Note($"writes delayed by {delay}");
        _clock.DelayWrites(delay);
    }

    public void Pause()
    {
        Note("paused");
        _current?.Pause();
    }

    public void Resume()
    {
        Note("resumed");
        _current?.Resume();
    }

    /// <summary>Deletes all the node's data. The node must be stopped.</summary>
    public void Wipe()
    {
        Note("wiped");
        Assert.True(!_isWanted && _current is null or { HasExited: true });
        Directory.Delete(DataDirectory, recursive: true);
    }

    /// <summary>The paths of the node's segment files for a partition, in offset order.</summary>
    public string[] FindSegments(string topicId, int partition) =>
        [
            .. Directory
                .GetFiles(Path.Combine(DataDirectory, "logs", topicId, FormattableString.Invariant($"{partition}")), "*.log")
                .Order(StringComparer.Ordinal),
        ];

    /// <summary>Returns the HTTP address, which a silo writes before it waits for the tree.</summary>
    public async Task<Uri> FindEarlyHttpAsync()
    {
        string file = Path.Combine(DataDirectory, "endpoints.json");
        await Poll.UntilAsync(() => File.Exists(file));
        using JsonDocument endpoints = JsonDocument.Parse(await File.ReadAllTextAsync(file));
        return new Uri($"http://{endpoints.RootElement.GetProperty("http").GetString()}");
    }

    public async ValueTask DisposeAsync()
    {
        _isWanted = false;
        await _stopping.CancelAsync();
        await _supervising;
        foreach (SiloProcess process in _processes)
        {
            if (!process.HasExited)
            {
                process.Resume();
            }
            await process.DisposeAsync();
        }
        _stopping.Dispose();
        _turn.Dispose();
    }

    private string? FindRefusal(int from)
    {
        lock (_processes)
        {
            return _events.Skip(from).FirstOrDefault(one => one.Contains(NoStart, StringComparison.Ordinal));
        }
    }

    private static string LastWordsOf(SiloProcess silo) => string.Join('\n', silo.Output.Split('\n').TakeLast(LastWords));

    private void Note(string what)
    {
        lock (_processes)
        {
            _events.Add(FormattableString.Invariant($"    {TimeProvider.System.GetUtcNow():HH:mm:ss.fff} node {Number}: {what}"));
        }
    }

    private async Task EndAsync(string how, Func<SiloProcess, Task> end)
    {
        _isWanted = false;
        await _turn.WaitAsync();
        try
        {
            if (_current is { HasExited: false } silo)
            {
                Note(how);
                await end(silo);
            }
            _current = null;
        }
        finally
        {
            _turn.Release();
        }
    }

    private async Task SuperviseAsync()
    {
        using var timer = new PeriodicTimer(LookInterval);
        try
        {
            while (await timer.WaitForNextTickAsync(_stopping.Token))
            {
                await LookAsync();
            }
        }
        catch (OperationCanceledException)
        {
            // The test is over.
        }
    }

    private async Task LookAsync()
    {
        SiloProcess silo;
        await _turn.WaitAsync(_stopping.Token);
        try
        {
            if (!_isWanted || _current is { HasExited: false })
            {
                return;
            }
            if (_current is not null)
            {
                UnwantedExits++;
                Note($"ended by itself; its last words:\n{LastWordsOf(_current)}");
            }
            _serves = false;
            silo = Launch();
        }
        finally
        {
            _turn.Release();
        }
        await AwaitServingAsync(silo);
    }

    private SiloProcess Launch()
    {
        _clock.Set(TimeSpan.Zero);
        var silo = SiloProcess.Launch(Build ?? SiloProcess.Assembly, _place, DataDirectory, [.. _listeners, .. Options]);
        Note("started");
        lock (_processes)
        {
            _processes.Add(silo);
        }
        return _current = silo;
    }

    private async Task AwaitServingAsync(SiloProcess silo)
    {
        try
        {
            await silo.AwaitServingAsync(DataDirectory);
            (_gateway, _zooKeeper, _kafka) = (silo.Gateway, silo.ZooKeeper, silo.Kafka);
            _serves = _current == silo;
            Note("serves");
        }
        catch (Exception failure) when (failure is InvalidOperationException or TimeoutException or IOException)
        {
            Note($"{NoStart}: {failure.Message.Split('\n')[0]}");
            if (!silo.HasExited)
            {
                await silo.KillAsync();
            }
            await Task.Delay(PauseAfterAFailedStart, _stopping.Token);
        }
    }
}
