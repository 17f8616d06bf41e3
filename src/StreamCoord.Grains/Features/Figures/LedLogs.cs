using System.Collections.Concurrent;
using StreamCoord.Figures;
using StreamCoord.Grains.InternalLogs;
using StreamCoord.Grains.Leadership;
using StreamCoord.Grains.Replicas;
using StreamCoord.Log;

namespace StreamCoord.Grains.Figures;

/// <summary>
/// Measures the logs that this node leads, from memory where possible. Disk reads that take too long continue in the background. Used only
/// in the turns of <see cref="NodeFiguresGrain"/>.
/// </summary>
internal sealed class LedLogs(ReplicaRegistry replicas, LeadershipCache rows, InternalTopics internalTopics, TimeProvider time)
{
    private static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(100);

    private Task _opening = Task.CompletedTask;
    private Task _reading = Task.CompletedTask;

    // The timestamps at the current positions, or -1, so that a group that does not advance causes no reads. Filled by _reading.
    private readonly ConcurrentDictionary<LogPosition, long> _timestampsMs = new();

    public async Task<LogReport> MeasureAsync(TopicId[]? topics, LogPosition[] positions)
    {
        LeadershipRow[] led = [.. (topics?.SelectMany(rows.RowsOf) ?? rows.All).Where(row => IsLedBy(replicas.Self, row))];
        List<LogFigures> logs = new(led.Length);
        List<LeadershipRow> unopened = MeasureInto(logs, led);
        if (_opening.IsCompleted && unopened.Count > 0)
        {
            _opening = Task.Run(() => OpenAsync(unopened));
            // Most internal partitions are never used, and lists hide them by default.
            if (unopened.Exists(row => internalTopics.Find(row.TopicId) is null))
            {
                await AwaitBrieflyAsync(_opening);
                MeasureInto(logs, unopened);
            }
        }
        HashSet<LogPosition> unread = [.. FindUnread(positions)];
        await RefreshTimestampsAsync(unread);
        bool isComplete = logs.Count == led.Length && unread.All(_timestampsMs.ContainsKey);
        return new LogReport(logs, _timestampsMs.Where(pair => pair.Value >= 0).ToDictionary(), isComplete);
    }

    public static bool IsLedBy(NodeId node, LeadershipRow row) => (row.LeaderNode ?? row.InSync.Members[0].Node) == node;

    // An unreplicated partition begins to lead only when it is used. All its records are committed.
    public static LogFigures? Measure(PartitionReplica? replica) =>
        replica is { Log: { Files.KnownSizeBytes: { } sizeBytes } log }
        && (replica.IsLeading ? replica.Admission.CheckRead() is null : replica.Row.HasOneCopy)
            ? new LogFigures(
                replica.TopicId,
                replica.Partition,
                log.StartOffset,
                replica.IsLeading ? log.HighWatermark : log.EndOffset,
                sizeBytes
            )
            : null;

    // Returns the rows whose logs must be opened first.
    private List<LeadershipRow> MeasureInto(List<LogFigures> logs, IEnumerable<LeadershipRow> led)
    {
        List<LeadershipRow> unopened = [];
        foreach (LeadershipRow row in led)
        {
            PartitionReplica? replica = replicas.TryFind(row.TopicId, row.Partition);
            if (Measure(replica) is { } log)
            {
                logs.Add(log);
            }
            else if (replica?.Log.Files.KnownSizeBytes is null)
            {
                unopened.Add(row);
            }
        }
        return unopened;
    }

    private async Task OpenAsync(List<LeadershipRow> unopened)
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

    private async Task AwaitBrieflyAsync(Task work) =>
        await work.WaitAsync(Patience, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private IEnumerable<LogPosition> FindUnread(LogPosition[] positions)
    {
        foreach (LogPosition position in positions)
        {
            if (
                Measure(replicas.TryFind(position.TopicId, position.Partition)) is { } log
                && Offset.Max(position.Offset, log.Start) < log.End
            )
            {
                yield return position with
                {
                    Offset = Offset.Max(position.Offset, log.Start),
                };
            }
        }
    }

    private Task RefreshTimestampsAsync(HashSet<LogPosition> wanted)
    {
        // A marker without a record after it has no timestamp yet, but can get one.
        foreach ((LogPosition position, _) in _timestampsMs.Where(pair => pair.Value < 0 || !wanted.Contains(pair.Key)))
        {
            _timestampsMs.TryRemove(position, out _);
        }
        LogPosition[] missing = [.. wanted.Where(position => !_timestampsMs.ContainsKey(position))];
        if (missing.Length == 0)
        {
            return Task.CompletedTask;
        }
        _reading = _reading.IsCompleted ? Task.Run(() => ReadTimestampsAsync(missing)) : _reading;
        return AwaitBrieflyAsync(_reading);
    }

    private async Task ReadTimestampsAsync(LogPosition[] positions)
    {
        foreach (LogPosition position in positions.TakeWhile(_ => !replicas.HandingOver.IsCancellationRequested))
        {
            if (replicas.TryFind(position.TopicId, position.Partition) is { } replica)
            {
                _timestampsMs[position] = await FindTimestampAsync(replica.Log, position.Offset);
            }
        }
    }

    private static async Task<long> FindTimestampAsync(PartitionLog log, Offset offset)
    {
        try
        {
            return await log.Lookups.FindTimestampAsync(offset);
        }
        catch (Exception failure) when (failure is IOException or ObjectDisposedException)
        {
            return -1;
        }
    }
}
