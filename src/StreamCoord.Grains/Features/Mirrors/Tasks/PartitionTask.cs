using StreamCoord.Clocks;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Partitions;
using StreamCoord.Grains.Replicas;
using StreamCoord.Mirrors;
using StreamCoord.Protocol.Kafka.Client;

namespace StreamCoord.Grains.Mirrors;

/// <summary>
/// Takes one local replica through the steps of its topic, one at a time. A step starts again after a failure, and in each new leader
/// epoch. Used on its grain's scheduler.
/// </summary>
internal sealed class PartitionTask(
    TopicPartition name,
    PartitionReplica replica,
    Func<MirroredLog, SavedTail> tailOf,
    TimeProvider time,
    Action<string> warn,
    Attempts attempts
)
{
    // The step that was last completed, and the term for which that holds.
    private (MirrorStep Step, LeaderTerm Term)? _done;
    private MirrorStep _step;
    private string? _problem;

    // The source's start at the last truncation.
    private Offset _sourceStart;

    // The source of the newest order. A follower outlives a change of the connection.
    private KafkaCluster? _cluster;

    public Task Running { get; private set; } = Task.CompletedTask;

    /// <summary>Set while the partition is copied.</summary>
    public PartitionFollower? Follower { get; private set; }

    private bool IsDone => _done is (var step, { HasEnded: false }) && step == _step;

    public void Follow(MirrorTopicOrder order, KafkaCluster? cluster, CancellationToken stop)
    {
        (string? leader, int epoch) = order.Leaders[name.Partition];
        var source = new RemotePartition(name, order.SourceId, leader, epoch);
        // A delayed order must not undo a promotion.
        _step = _step >= MirrorStep.Finishing && order.Step < _step ? _step : order.Step;
        _cluster = cluster;
        Follower?.Redirect(source);
        if (Running.IsCompleted && !IsDone)
        {
            Running = RunAsync();
        }

        async Task RunAsync() => _problem = await attempts.TryAsync(() => StepAsync(order with { Step = _step }, cluster, source, stop));
    }

    public MirrorPartitionReport Report()
    {
        Offset end = replica.Log.HighWatermark;
        var report = new MirrorPartitionReport(name, replica.TopicId, _step, IsDone && end == replica.Log.EndOffset, end, _problem);
        bool isEmpty = _step == MirrorStep.Truncating && replica.Log.StartOffset >= replica.Log.EndOffset;
        return IsDone && Follower is { } copy
            ? report with
            {
                IsDone = copy.IsVerified,
                Problem = copy.Problem ?? (copy.IsStalled ? FetchEffort.StallProblem : null),
                SourceEnd = copy.SourceEnd,
                HasDiverged = copy.HasDiverged,
                CaughtUpMs = copy.CaughtUpMs,
            }
            : report with
            {
                IsEmpty = isEmpty,
                BeginsTooLate = isEmpty && _sourceStart < end,
            };
    }

    public Task CloseAsync()
    {
        (PartitionFollower? closing, Follower, _done) = (Follower, null, null);
        return closing?.CloseAsync() ?? Task.CompletedTask;
    }

    private async Task StepAsync(MirrorTopicOrder order, KafkaCluster? cluster, RemotePartition source, CancellationToken stop)
    {
        await CloseAsync();
        var log = new MirroredLog(name, await replica.EnsureTermAsync());
        if (order.Step == MirrorStep.Copying)
        {
            Follower = new PartitionFollower(log, source, FindEpochEndAsync, time, warn, attempts) { CaughtUpMs = order.CaughtUpMs };
        }
        else if (order.Step == MirrorStep.Sealing && await log.SealAsync(time.Read().NowMs) is > 0 and var aborted)
        {
            warn($"The promotion aborted {aborted} open transaction{(aborted == 1 ? "" : "s")}.");
        }
        else if (order.Step == MirrorStep.Truncating)
        {
            await TruncateAsync(log, order.Leaders.Length, cluster, source, stop);
        }
        _done = (order.Step, log.Term);

        Task<Offset?> FindEpochEndAsync(RemotePartition partition, LeaderEpoch epoch) =>
            _cluster?.FindEpochEndAsync(partition, epoch, stop) ?? Task.FromResult<Offset?>(null);
    }

    private async Task TruncateAsync(
        MirroredLog log,
        int partitionCount,
        KafkaCluster? cluster,
        RemotePartition source,
        CancellationToken stop
    )
    {
        Offset end = log.Log.EndOffset;
        if (cluster is null || log.Log.HighWatermark < end)
        {
            throw new MirrorException(
                ErrorCode.OffsetNotAvailable,
                $"The resync waits for the {(cluster is null ? "source" : "replicas here")}."
            );
        }
        (Offset shared, _sourceStart) = await Divergence.FindAsync(log, cluster, source, stop);
        if (shared >= end)
        {
            return;
        }
        // Compaction may have removed earlier records in favor of the tail's, so such a log is copied again.
        Offset kept = log.Log.Config.Compacts ? log.Log.StartOffset : shared;
        if (kept < log.Log.LocalStartOffset)
        {
            throw new MirrorException(
                ErrorCode.PolicyViolation,
                "Records that are only in the tier cannot be truncated. "
                    + $"Save those from offset {shared} on, and delete the topic here to copy it again. {MirrorRemedies.BeforeDeletion}"
            );
        }
        Offset unfinished = Offset.Max(shared, (await log.Log.Maintenance.FindHoldsAsync()).FindNeeded(end));
        SavedTail tail = tailOf(log);
        string action = $"let the resync truncate partition {name.Partition} at offset {kept}";
        if (await RecordRemoval.TryTruncateAsync(name.Topic, log.Term, kept, action, SaveAsync) is { } refusal)
        {
            throw new MirrorException(ErrorCode.PolicyViolation, refusal);
        }
        warn(
            $"Offsets {shared} to {end + -1} were not found at the source, and were truncated."
                + (tail.Count == 0 ? "" : $" Their records ({tail.Count}) are in the topic '{tail.Topic}'.")
        );
        if (Math.Min(tail.Count, end - unfinished) is > 0 and var jobs)
        {
            warn($"{MirrorLosses.RemovedJobs} {jobs} unfinished job(s) of a queue. They are in the topic '{tail.Topic}'.");
        }

        async Task SaveAsync()
        {
            await tail.SaveAsync(shared, partitionCount, stop);
            if (_step != MirrorStep.Truncating || log.Log.Config.Mirror is null || log.Log.EndOffset != end)
            {
                throw new MirrorException(ErrorCode.OffsetNotAvailable, "The partition changed during the resync.");
            }
        }
    }
}
