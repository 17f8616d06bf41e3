using StreamCoord.Figures;
using StreamCoord.Grains.Leadership;
using StreamCoord.Grains.Replicas;
using StreamCoord.Log;

namespace StreamCoord.Grains.Figures;

/// <summary>
/// Measures the logs that this node leads, from memory where possible. Disk reads that take too long are left for a later call. Used only
/// in the turns of <see cref="NodeFiguresGrain"/>.
/// </summary>
internal sealed class LedLogs(ReplicaRegistry replicas, LeadershipCache rows, TimeProvider time)
{
    private static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(100);

    private Task _opening = Task.CompletedTask;

    // The previous result, so that a group that does not advance causes no reads. Never changed, only replaced.
    private Dictionary<LogPosition, long> _timestampsMs = [];

    public async Task<LogReport> MeasureAsync(TopicId[]? topics, LogPosition[] positions)
    {
        LeadershipRow[] led =
        [
            .. (topics?.SelectMany(rows.RowsOf) ?? rows.All).Where(row => (row.LeaderNode ?? row.InSync.Members[0].Node) == replicas.Self),
        ];
        if (_opening.IsCompleted && Array.FindAll(led, IsUnopened) is { Length: > 0 } unopened)
        {
            _opening = Task.Run(() => OpenAsync(unopened));
            await _opening
                .WaitAsync(Patience, time)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        }
        List<LogFigures> logs = [.. led.Select(row => Measure(replicas.TryFind(row.TopicId, row.Partition))).OfType<LogFigures>()];
        bool isComplete = await FindTimestampsAsync(positions);
        return new LogReport(logs, _timestampsMs, isComplete && logs.Count == led.Length);
    }

    // An unreplicated partition begins to lead only when it is used. All its records are committed.
    private static LogFigures? Measure(PartitionReplica? replica) =>
        replica is { Log: { KnownSizeBytes: { } sizeBytes } log }
        && (replica.IsLeading ? replica.CheckRead() is null : replica.Row.HasOneCopy)
            ? new LogFigures(
                replica.TopicId,
                replica.Partition,
                log.StartOffset,
                replica.IsLeading ? log.HighWatermark : log.EndOffset,
                sizeBytes
            )
            : null;

    private bool IsUnopened(LeadershipRow row) => replicas.TryFind(row.TopicId, row.Partition)?.Log.KnownSizeBytes is null;

    private async Task OpenAsync(LeadershipRow[] unopened)
    {
        foreach (LeadershipRow row in unopened.TakeWhile(_ => !replicas.HandingOver.IsCancellationRequested))
        {
            if (await replicas.FindAsync(row.TopicId, row.Partition) is { } replica)
            {
                // A log that cannot be opened stays unmeasured.
                Task opening = replica.HasRecordsAsync().AsTask();
                await opening.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    // Returns false if some are left.
    private async Task<bool> FindTimestampsAsync(LogPosition[] positions)
    {
        Dictionary<LogPosition, long> found = [];
        (long begun, bool isComplete) = (time.GetTimestamp(), true);
        foreach (LogPosition position in positions)
        {
            PartitionReplica? replica = replicas.TryFind(position.TopicId, position.Partition);
            if (
                Measure(replica) is not { } log
                || position with { Offset = Offset.Max(position.Offset, log.Start) } is var next && next.Offset >= log.End
            )
            {
                continue;
            }
            if (_timestampsMs.TryGetValue(next, out long knownMs) || found.TryGetValue(next, out knownMs))
            {
                found[next] = knownMs;
            }
            else if (time.GetElapsedTime(begun) > Patience)
            {
                isComplete = false;
            }
            else if (await FindTimestampAsync(replica!.Log, next.Offset) is >= 0 and var timestampMs)
            {
                found[next] = timestampMs;
            }
        }
        _timestampsMs = found;
        return isComplete;
    }

    private static async Task<long> FindTimestampAsync(PartitionLog log, Offset offset)
    {
        try
        {
            return await log.FindTimestampAsync(offset);
        }
        catch (Exception failure) when (failure is IOException or ObjectDisposedException)
        {
            return -1;
        }
    }
}
