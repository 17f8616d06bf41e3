using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;
using StreamCoord.Log.Scheduling;
using StreamCoord.Log.Storage;
using StreamCoord.Log.WriteAhead;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Disk;

namespace StreamCoord.Log.Tests.WriteAhead;

/// <summary>One process's write-ahead log on a simulated disk, with a fake clock.</summary>
internal sealed class WalHarness : IDisposable, ILogger
{
    public const string Root = "/data";
    public const string WalPath = $"{Root}/{LogLayout.WalFileName}";
    public const int BlocksMax = 14;
    public const int FirstBytes = (BlocksMax + 2) * 4096;

    private const int FlushesMin = 50;

    private readonly IoThreadPool _threads = new("test-wal", 1);
    private readonly FakeTimeProvider _time = new();

    // The sizes are those of each file.
    public WalHarness(SimulatedDisk simulated, int sizeBytes = FirstBytes, int? grownBytes = null)
    {
        Simulated = simulated;
        simulated.CreateDirectory(Root);
        Wal = new WriteAheadLog(
            simulated,
            Root,
            new LogOptions
            {
                WalBytes = 2 * (grownBytes ?? sizeBytes),
                WalFirstBytes = 2 * sizeBytes,
                WalFlushesMin = FlushesMin,
            },
            _threads,
            _time,
            this
        );
        Disk = new WriteAheadDisk(simulated, Root, Wal, new DiskScheduler(_time));
    }

    public SimulatedDisk Simulated { get; }

    public WriteAheadLog Wal { get; }

    public ILogDisk Disk { get; }

    /// <summary>The ids of the logged events.</summary>
    public ConcurrentQueue<int> Events { get; } = new();

    public string FormatVersion => System.Text.Encoding.ASCII.GetString(Simulated.Read($"{Root}/{LogLayout.FormatFileName}"));

    /// <summary>Starts the log by requesting enough flushes. It refuses them, because they exceed the file.</summary>
    public async Task BusyAsync()
    {
        Wal.EnsureRecovered();
        Simulated.Overwrite($"{Root}/busy", [1]);
        using (ILogFile file = Simulated.Open($"{Root}/busy"))
        {
            for (int i = 0; i < FlushesMin; i++)
            {
                Assert.Null(Wal.TryAdd("busy", file, position: 0, sizeBytes: 2, lastFlushed: 0));
            }
        }
        await SettleAsync();
    }

    /// <summary>Opens or creates a segment and makes its name durable, as a partition's log does before it writes.</summary>
    public ILogFile OpenSegment(string path)
    {
        string directory = Path.GetDirectoryName(path)!;
        Disk.CreateDirectory(directory);
        ILogFile file = Disk.Open(path);
        Disk.FlushDirectory(directory);
        return file;
    }

    /// <summary>Waits for the background work that was started so far.</summary>
    public Task SettleAsync() => _threads.RunAsync(() => { });

    /// <summary>Delays background work until an event is set.</summary>
    public void Stall(ManualResetEventSlim until) => _ = _threads.RunAsync(() => until.Wait(RealTime.Limit(seconds: 60)));

    public Task EndPeriodAsync() => AdvanceAsync(WriteAheadLog.Period);

    public Task AdvanceAsync(TimeSpan time)
    {
        _time.Advance(time);
        return SettleAsync();
    }

    /// <summary>Returns the process that starts after a power failure.</summary>
    public WalHarness Crash(Random random) => new(Simulated.Crash(random));

    public byte[] Read(string path) => Disk.Exists(path) ? Simulated.Read(path) : [];

    public void Dispose() => _threads.Dispose();

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => true;

    public void Log<TState>(
        LogLevel logLevel,
        EventId eventId,
        TState state,
        Exception? exception,
        Func<TState, Exception?, string> formatter
    ) => Events.Enqueue(eventId.Id);
}
