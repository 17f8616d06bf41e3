using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Logging;
using StreamCoord.Partitions;

namespace StreamCoord.Log.Space;

/// <summary>
/// Notices a write that does not return. Such a disk reports no error, so nothing else would. It counts checks instead of time, so that a
/// process that was paused does not blame its disk. Thread-safe, but only one caller may check.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "Its token source has no timer.")]
public sealed partial class DiskStalls
{
    /// <summary>How often <see cref="Check"/> must be called.</summary>
    public const int CheckIntervalMs = 1_000;

    private readonly string _directory;
    private readonly int _timeoutMs;
    private readonly ILogger _logger;

    // The writes in progress, in two generations. New ones join _current, which changes only while the other is empty. Interlocked.
    private readonly int[] _running = new int[2];
    private volatile int _current;

    // For how long the older generation has had a write in progress. Only Check uses it.
    private long _waitedMs;
    private volatile bool _isStalled;

    // Only Check replaces it.
    private volatile CancellationTokenSource _waits = new();

    internal DiskStalls(string directory, int timeoutMs, ILogger logger) =>
        (_directory, _timeoutMs, _logger) = (directory, timeoutMs, logger);

    /// <summary>Raised after <see cref="IsStalled"/> changes. Handlers must not block.</summary>
    public event Action? Changed;

    /// <summary>True while a write has been in progress for longer than <see cref="LogOptions.StallTimeoutMs"/>.</summary>
    public bool IsStalled => _isStalled;

    /// <summary>Cancelled by <see cref="AbandonWaits"/>. A new token takes its place when the stall has ended.</summary>
    public CancellationToken Abandoned => _waits.Token;

    /// <summary>Ends all waits for this disk until it recovers, so that clients turn to other silos. For the caller that checks.</summary>
    public void AbandonWaits() => _ = _waits.CancelAsync();

    /// <summary>Waits for a write, unless <see cref="AbandonWaits"/> is called first.</summary>
    /// <exception cref="TimeoutException">The write may still complete, and may still use its memory.</exception>
    public async Task<T> WaitAsync<T>(Task<T> write)
    {
        CancellationToken abandoned = Abandoned;
        try
        {
            return await write.WaitAsync(abandoned);
        }
        catch (OperationCanceledException) when (abandoned.IsCancellationRequested)
        {
            throw new TimeoutException(Describe());
        }
    }

    /// <summary>Like <see cref="WaitAsync{T}(Task{T})"/>, for an append. Its caller may dispose the batches however this ends.</summary>
    public async Task<AppendReply> WaitAsync(Task<AppendReply> append, RecordData batches)
    {
        try
        {
            return await WaitAsync(append);
        }
        catch (TimeoutException)
        {
            // The stalled write would store whatever the pool's next user puts there.
            batches.KeepFromPool();
            throw;
        }
    }

    /// <summary>Waits for work that nothing depends on. After <see cref="AbandonWaits"/>, it is left to complete by itself.</summary>
    public async Task WaitUnlessAbandonedAsync(Task work)
    {
        await work.WaitAsync(Abandoned)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        await (work.IsCompleted ? work : Task.CompletedTask);
    }

    /// <summary>Says which disk has stalled, what follows from that, and what to do.</summary>
    public string Describe() =>
        $"The disk of '{_directory}' has not completed a write for over {_timeoutMs} ms. Other replicas take over where there are any. "
        + "Check the disk and its file system; the silo resumes when the write returns.";

    /// <summary>Looks at the writes in progress. Does not block.</summary>
    public void Check()
    {
        int older = 1 - _current;
        (_current, _waitedMs) = Volatile.Read(ref _running[older]) == 0 ? (older, 0) : (_current, _waitedMs + CheckIntervalMs);
        bool isStalled = _timeoutMs > 0 && _waitedMs >= _timeoutMs;
        _waits = !isStalled && _waits.IsCancellationRequested ? new() : _waits;
        if (isStalled != _isStalled)
        {
            _isStalled = isStalled;
            string state = isStalled ? Describe() : $"The disk of '{_directory}' completes writes again.";
            LogChanged(_logger, isStalled ? LogLevel.Error : LogLevel.Information, state);
            Changed?.Invoke();
        }
    }

    /// <summary>Counts a write as in progress until the result is disposed.</summary>
    internal Write Begin() => new(ref _running[_current]);

    [LoggerMessage(EventId = LogEvents.DiskStallChanged, Message = "{State}")]
    private static partial void LogChanged(ILogger logger, LogLevel level, string state);

    /// <summary>A write in progress.</summary>
    internal readonly ref struct Write : IDisposable
    {
        private readonly ref int _running;

        public Write(ref int running)
        {
            _running = ref running;
            Interlocked.Increment(ref _running);
        }

        public void Dispose() => Interlocked.Decrement(ref _running);
    }
}
