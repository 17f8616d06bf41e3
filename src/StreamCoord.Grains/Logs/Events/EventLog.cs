using System.Collections.Concurrent;
using System.Threading.Channels;
using Microsoft.Extensions.Logging;
using StreamCoord.Events;
using StreamCoord.Grains.InternalLogs;
using StreamCoord.Grains.Startup;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Events;

/// <summary>Writes this silo's events to the events topic in the background. Has no timer while nothing is queued. Thread-safe.</summary>
internal sealed partial class EventLog(IGrainFactory grains, TimeProvider time, ILogger<EventLog> logger)
    : IEventLog,
        ILifecycleParticipant<ISiloLifecycle>,
        IDisposable
{
    public const int StateCharsMax = 16_384;

    private const int ListedChangesMax = 50_000;
    private const int ListedOthersMax = 10_000;
    private const int NameCharsMax = 1_024;

    private static readonly TimeSpan Linger = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ReadTimeout = TimeSpan.FromSeconds(3);

    private readonly EventStore[] _stores =
    [
        .. Enum.GetValues<EventPartition>()
            .Select(partition => new EventStore(
                new Journal(grains, new TopicPartition(JournalTopics.Events, (int)partition)),
                partition == EventPartition.Changes ? ListedChangesMax : ListedOthersMax,
                time
            )),
    ];
    private readonly EventThrottle _throttle = new(time);
    private readonly Channel<bool> _due = Channel.CreateBounded<bool>(1);
    private readonly CancellationTokenSource _stopping = new();

    // Events that found their queue full and are not yet reported. Accessed with Interlocked.
    private int _dropped;

    /// <summary>Raised before events are written or read, so that sources can record what they have accumulated.</summary>
    public event Action? Collecting;

    public void Record(EventPartition partition, RecordedEvent recorded)
    {
        RecordedEvent bounded = recorded with
        {
            Id = Guid.NewGuid(),
            TimestampMs = recorded.TimestampMs == 0 ? time.GetUtcNow().ToUnixTimeMilliseconds() : recorded.TimestampMs,
            Name = Cut(recorded.Name, NameCharsMax)!,
            Text = Cut(recorded.Text, NameCharsMax)!,
            Origin = recorded.Origin is { } origin ? origin with { User = Cut(origin.User, NameCharsMax)! } : null,
            Before = Cut(recorded.Before, StateCharsMax),
            After = Cut(recorded.After, StateCharsMax),
        };
        if (!_stores[(int)partition].TryAdd(bounded))
        {
            Interlocked.Increment(ref _dropped);
        }

        ScheduleFlush();
    }

    public void ScheduleFlush() => _due.Writer.TryWrite(true);

    public bool Admits(string kind, object key) => _throttle.Admits(kind, key);

    public async Task<IReadOnlyList<RecordedEvent>> ReadAsync(EventPartition partition)
    {
        Collecting?.Invoke();
        using var limit = new CancellationTokenSource(ReadTimeout, time);
        try
        {
            return await _stores[(int)partition].ReadAsync(limit.Token).WaitAsync(limit.Token);
        }
        catch (OperationCanceledException timeout)
        {
            throw new IOException($"The leader of {JournalTopics.Events} did not respond in time.", timeout);
        }
    }

    /// <summary>Returns who made the transactions, of which none is older than a time. Leaves out what cannot be read in time.</summary>
    public async Task<IReadOnlyDictionary<Zxid, Origin>> FindAuthorsAsync(Zxid[] zxids, long sinceMs)
    {
        ConcurrentDictionary<Zxid, Origin> authors = [];
        Zxid[] sorted = [.. zxids.Order()];
        await ScanAsync(sinceMs, Visit).WaitAsync(ReadTimeout, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return authors;

        void Visit(RecordedEvent recorded)
        {
            foreach (Zxid zxid in ZxidRuns.Intersect(recorded.Zxids ?? [], sorted))
            {
                authors[zxid] = recorded.Origin!;
            }
        }
    }

    /// <summary>Visits the changes since a time, beyond those that are listed. Visits may be concurrent, and may repeat an event.</summary>
    /// <exception cref="IOException">A partition is unavailable.</exception>
    private Task ScanAsync(long sinceMs, Action<RecordedEvent> visit)
    {
        Collecting?.Invoke();
        return Task.WhenAll(
            _stores[(int)EventPartition.Routine].ScanAsync(sinceMs, visit),
            _stores[(int)EventPartition.Changes].ScanAsync(sinceMs, visit)
        );
    }

    // Stops while the silo can still call grains.
    public void Participate(ISiloLifecycle lifecycle) =>
        lifecycle.Subscribe(nameof(EventLog), StartupStage.Services, _ => StartAsync(), StopAsync);

    public void Dispose()
    {
        _stopping.Dispose();
        Array.ForEach(_stores, store => store.Dispose());
    }

    private static string? Cut(string? text, int charsMax) => text?.Length > charsMax ? $"{text[..charsMax]}…" : text;

    private Task StartAsync()
    {
        CancellationToken stop = _stopping.Token;
        Task.Run(() => RunAsync(stop), stop).Ignore();
        return Task.CompletedTask;
    }

    // The host's token ends the wait if a test does not advance its fake clock.
    private async Task StopAsync(CancellationToken forced)
    {
        await _stopping.CancelAsync();
        using var timeout = new CancellationTokenSource(Linger, time);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, forced);
        if (await TryFlushAsync(limit.Token) is { } problem)
        {
            LogLostAtShutdown(logger, problem);
        }
    }

    private async Task RunAsync(CancellationToken stop)
    {
        while (await _due.Reader.WaitToReadAsync(stop))
        {
            await Task.Delay(Linger, time, stop);
            _due.Reader.TryRead(out _);
            if (await TryFlushAsync(stop) is { } problem)
            {
                LogRetrying(logger, problem);
                ScheduleFlush();
            }

            if (Interlocked.Exchange(ref _dropped, 0) is > 0 and var dropped)
            {
                LogDropped(logger, dropped);
            }
        }
    }

    private async Task<string?> TryFlushAsync(CancellationToken stop)
    {
        try
        {
            Collecting?.Invoke();
            await Task.WhenAll(_stores.Select(store => store.FlushAsync(stop))).WaitAsync(stop);
            return null;
        }
#pragma warning disable CA1031 // No failure may stop later flushes, or the shutdown.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            return failure.Message;
        }
    }

    [LoggerMessage(7250, LogLevel.Debug, "Audit events could not be written; retrying: {Reason}")]
    private static partial void LogRetrying(ILogger logger, string reason);

    [LoggerMessage(7251, LogLevel.Warning, "{Count} audit events were dropped, because too many were waiting to be written.")]
    private static partial void LogDropped(ILogger logger, int count);

    [LoggerMessage(7252, LogLevel.Information, "The last audit events could not be written before shutdown: {Reason}")]
    private static partial void LogLostAtShutdown(ILogger logger, string reason);
}
