using Microsoft.Extensions.Logging;
using StreamCoord.Grains.Cluster;

namespace StreamCoord.Grains.Backups;

/// <summary>Tells the silos which records one backup still needs, so that retention and compaction leave only those. Thread-safe.</summary>
internal sealed partial class BackupPauses(
    Guid backup,
    IReadOnlyList<NodeId> silos,
    IGrainFactory grains,
    Func<IEnumerable<NodeId>> listUpgraded,
    long begunAt,
    TimeProvider time,
    ILogger logger
)
{
    // The timestamp from which the silos' pauses count. Updated atomically.
    private long _extendedAt = begunAt;
    private volatile bool _mayHaveLapsed;

    /// <summary>True if a silo was not reached in time at some point. Its retention may then have deleted records of the backup.</summary>
    public bool MayHaveLapsed => _mayHaveLapsed;

    /// <summary>Extends the pauses. Returns a silo that has ended its pause because its disk is full, or null.</summary>
    public async Task<NodeId?> ExtendAsync(BackupNeeds needs)
    {
        (HashSet<NodeId> upgraded, NodeId? full) = ([.. listUpgraded()], null);
        long sentAt = time.GetTimestamp();
        await NotifyAsync(async node =>
        {
            if (!upgraded.Contains(node))
            {
                await GrainOf(node).KeepMaintenanceAway(backup);
            }
            else if (!await grains.GetGrain<IBackupNeedsGrain>(NodeKey.Of(node, "")).Keep(backup, needs))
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

    public Task EndAsync() => NotifyAsync(node => GrainOf(node).End(backup));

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
                LogNotTold(logger, failure.Message);
            }
            _mayHaveLapsed = true;
        }
    }

    [LoggerMessage(3012, LogLevel.Warning, "Failed to extend or end a silo's maintenance pause for a backup: {Reason}")]
    private static partial void LogNotTold(ILogger logger, string reason);
}
