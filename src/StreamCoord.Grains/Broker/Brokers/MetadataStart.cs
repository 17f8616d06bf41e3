using Microsoft.Extensions.Logging;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Leadership;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Brokers;

/// <summary>Signals when the base znodes exist. One per silo; thread-safe.</summary>
internal sealed partial class MetadataStart(IClusterNodes nodes, LeadershipCache rows, TimeProvider time, ILogger<MetadataStart> logger)
{
    /// <summary>How often an unchanged reason for waiting is logged again.</summary>
    private static readonly TimeSpan LogInterval = TimeSpan.FromSeconds(30);

    /// <summary>Long enough for silos that start together to find each other.</summary>
    private static readonly TimeSpan ReportInterval = TimeSpan.FromSeconds(3);

    /// <summary>Longer than a normal startup, which is no problem.</summary>
    private static readonly TimeSpan UsualStart = TimeSpan.FromSeconds(10);

    private readonly long _began = time.GetTimestamp();

    /// <summary>What was logged last, and when. Guarded by a lock on <see cref="_done"/>.</summary>
    private (string? Reason, long At) _logged;

    private readonly TaskCompletionSource _done = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Completes when the base znodes exist; fails if they cannot be created.</summary>
    public Task Done => _done.Task;

    /// <summary>
    /// Why startup takes long, or null. A silo that is cut off stays a member until enough others suspect it, so there may be none to name.
    /// </summary>
    public string? Problem =>
        Awaited
        ?? (
            _done.Task.IsCompleted || time.GetElapsedTime(_began) < UsualStart
                ? null
                : "This silo is still starting, and waits for the znode tree. If that lasts, check the other silos and the network."
        );

    /// <summary>A message naming the silos that startup is waiting for, or null if there are none.</summary>
    private string? Awaited =>
        _done.Task.IsCompleted ? null : TreeQuorum.FindMissing(rows.Find(TreePartition.TopicId, 0), rows.Roles, nodes.Alive);

    /// <summary>
    /// Retries an idempotent operation. In a cluster, failures may be transient: the tree's log has too few in-sync replicas until other
    /// silos start, or has just lost its leader. A silo that is short of CPU time also sees its own calls time out, and starting again
    /// would not help it. One whose replica of the tree is corrupt does not retry.
    /// </summary>
    public Task RetryAsync(Func<Task> attempt, CancellationToken stop) => RetryAsync(attempt, TimeSpan.MaxValue, stop);

    /// <inheritdoc cref="RetryAsync(Func{Task}, CancellationToken)"/>
    public Task RetryAsync(Func<Task> attempt, TimeSpan limit, CancellationToken stop) =>
        new Retry(time, limit, PauseMs: 250).IdempotentAsync(
            async () =>
            {
                await attempt();
                return true;
            },
            mayPass: TryWaitFor,
            stop: stop
        );

    /// <summary>Logs which silos startup is waiting for, until the base znodes exist.</summary>
    public async Task ReportAsync(CancellationToken stop)
    {
        using var timer = new PeriodicTimer(ReportInterval, time);
        while (!_done.Task.IsCompleted && await timer.WaitForNextTickAsync(stop))
        {
            if (Awaited is { } awaited)
            {
                Log(awaited);
            }
        }
    }

    public void Complete() => _done.TrySetResult();

    public void Fail(Exception reason)
    {
        _done.TrySetException(reason);
        // Marks the exception as observed, in case the task is never awaited.
        _ = _done.Task.Exception;
    }

    private void Log(string reason)
    {
        lock (_done)
        {
            if (reason == _logged.Reason && time.GetElapsedTime(_logged.At) < LogInterval)
            {
                return;
            }
            _logged = (reason, time.GetTimestamp());
        }
        LogWaits(logger, reason);
    }

    private bool TryWaitFor(Exception failure)
    {
        bool mayHeal =
            failure is TimeoutException
            || (nodes is not LoneNode && failure is OrleansException and not CoordinationUnavailableException { IsLasting: true });
        if (mayHeal)
        {
            Log(failure.Brief());
        }
        return mayHeal;
    }

    [LoggerMessage(2551, LogLevel.Information, "The znode tree cannot be served yet. {Reason}")]
    private static partial void LogWaits(ILogger logger, string reason);
}
