using Microsoft.Extensions.Logging;
using StreamCoord.Backups;
using StreamCoord.Grains.Cluster;

namespace StreamCoord.Grains.Backups;

/// <summary>Tells the silos which records one backup still needs, so that retention and compaction leave only those. Thread-safe.</summary>
internal sealed partial class BackupPauses(
    Guid backup,
    IReadOnlyList<NodeId> silos,
    IGrainFactory grains,
    long begunAt,
    TimeProvider time,
    ILogger logger
)
{
    private static readonly TimeSpan HeartbeatInterval = TimeSpan.FromSeconds(2);

    // The timestamp from which the silos' pauses count. Updated atomically.
    private long _extendedAt = begunAt;

    // True if a silo was not reached in time at some point. Its retention may then have deleted records of the backup.
    private volatile bool _mayHaveLapsed;

    /// <summary>Extends the pauses while records are copied, and once more afterwards, because a pause may have ended since.</summary>
    /// <exception cref="BackupFailedException">A silo has ended its pause, because its disk is full.</exception>
    public async Task KeepDuringAsync(Func<CancellationToken, Task> copy, Func<BackupNeeds> findNeeds, CancellationToken stop)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(stop);
        Task<NodeId?> heartbeats = KeepAsync(findNeeds, ended);
        Task copying = copy(ended.Token);
        await copying.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        await ended.CancelAsync();
        if ((await heartbeats ?? (copying.IsCompletedSuccessfully ? await ExtendAsync(findNeeds()) : null)) is { } full)
        {
            throw new BackupFailedException(
                $"The disk of broker {full} is full, so its retention has deleted records that the backup had yet to copy. "
                    + "Free some space, and take the backup again."
            );
        }
        await copying;
    }

    /// <summary>Missing records are acceptable only if a user deleted them. After a lapse, retention may have done so.</summary>
    public void FailIfLapsed(PartitionCut? missed)
    {
        if (missed is not null && _mayHaveLapsed)
        {
            throw new BackupFailedException(
                $"Records of {missed.Partition} were deleted while a silo could not be reached. Take the backup again."
            );
        }
    }

    public Task EndAsync() => NotifyAsync(node => GrainOf(node).End(backup));

    private async Task<NodeId?> KeepAsync(Func<BackupNeeds> findNeeds, CancellationTokenSource ended)
    {
        using var timer = new PeriodicTimer(HeartbeatInterval, time);
        NodeId? full = null;
        try
        {
            while (full is null && await timer.WaitForNextTickAsync(ended.Token))
            {
                full = await ExtendAsync(findNeeds());
            }
            await ended.CancelAsync();
        }
        catch (OperationCanceledException)
        {
            // The backup has ended.
        }
        return full;
    }

    // Returns a silo that has ended its pause because its disk is full, or null.
    private async Task<NodeId?> ExtendAsync(BackupNeeds needs)
    {
        NodeId? full = null;
        long sentAt = time.GetTimestamp();
        await NotifyAsync(async node =>
        {
            if (!await grains.GetGrain<IBackupNeedsGrain>(NodeKey.Of(node, "")).Keep(backup, needs))
            {
                full = node;
            }
        });
        // A silo revives an expired pause without a word.
        if (time.GetElapsedTime(Interlocked.Exchange(ref _extendedAt, sentAt)) >= BackupNodeGrain.PauseMax)
        {
            _mayHaveLapsed = true;
        }
        return full;
    }

    private IBackupNodeGrain GrainOf(NodeId node) => grains.GetGrain<IBackupNodeGrain>(NodeKey.Of(node, ""));

    private async Task NotifyAsync(Func<NodeId, Task> notify)
    {
        try
        {
            await Task.WhenAll(silos.Select(notify));
        }
        catch (Exception failure) when (failure.IsUnavailable() || failure is OperationCanceledException)
        {
            // A cancelled call must not stop the heartbeats either. The unreachable silo's partitions have moved to silos that were
            // notified.
            if (!_mayHaveLapsed)
            {
                LogNotTold(logger, failure.Brief());
            }
            _mayHaveLapsed = true;
        }
    }

    [LoggerMessage(3012, LogLevel.Warning, "Failed to extend or end a silo's maintenance pause for a backup: {Reason}")]
    private static partial void LogNotTold(ILogger logger, string reason);
}
