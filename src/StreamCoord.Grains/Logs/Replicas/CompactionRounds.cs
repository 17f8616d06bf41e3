using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using StreamCoord.Configuration;
using StreamCoord.Events;
using StreamCoord.Grains.Jobs;
using StreamCoord.Log;
using StreamCoord.Log.Maintenance;
using StreamCoord.Problems;

namespace StreamCoord.Grains.Replicas;

/// <summary>
/// Periodically gives each local replica that is due one pass of compaction. Long passes take turns in a queue of their own, so that a
/// small topic never waits for a large one. Unchanged logs are not opened. Thread-safe.
/// </summary>
internal sealed class CompactionRounds(
    ReplicaRegistry replicas,
    TopicLabels topics,
    IOptions<LogOptions> options,
    Attempts attempts,
    TimeProvider time,
    ILogger<CompactionRounds> logger
)
    : BackgroundJob(new JobSchedule(Math.Min(options.Value.CompactionIntervalMs, options.Value.MaintenanceIntervalMs)), time, logger),
        IProblemSource
{
    /// <summary>With the default interval, this is an hour.</summary>
    private const int IntervalsBehindMax = 240;

    /// <summary>A pass is long if it takes more seconds than this at the limit of I/O.</summary>
    private const int ShortPassSecondsMax = 8;

    private static readonly ProblemKind Behind = new("compaction-behind", SubjectKinds.Topic, "Replaced records stay, and fill the disk.");

    // Since when each replica has been due without catching up.
    private readonly ConcurrentDictionary<PartitionReplica, long> _dueSince = new();

    // The set of replicas that run a long pass or wait for one.
    private readonly ConcurrentDictionary<PartitionReplica, bool> _queued = new();

    // The last of those passes. Only the rounds use it.
    private Task _lastLongPass = Task.CompletedTask;

    public IEnumerable<ClusterProblem> Problems =>
        from due in _dueSince
        let age = Time.GetElapsedTime(due.Value)
        where age.TotalMilliseconds > (double)IntervalsBehindMax * options.Value.CompactionIntervalMs
        group (due.Key.Partition, Age: age) by topics.Of(due.Key.TopicId) into topic
        select Behind.Of(
            topic.Key,
            $"Broker {replicas.Self} does not keep up with the compaction of partition {topic.MaxBy(each => each.Age).Partition} of topic "
                + $"'{topic.Key}'. Unless a backup or a full disk holds it up, "
                + "raise Log:MaintenanceBytesPerSecond or Log:CompactionKeysMax.",
            $"explain topic {topic.Key}"
        );

    private long ShortPassBytesMax =>
        ShortPassSecondsMax * Math.Min(options.Value.MaintenanceBytesPerSecond is > 0 and var rate ? rate : Sizes.GiB, 128L * Sizes.MiB);

    /// <inheritdoc/>
    protected override async Task RunRoundAsync(CancellationToken stopping)
    {
        PartitionReplica[] due = [.. replicas.All.Where(IsDue)];
        foreach (PartitionReplica replica in _dueSince.Keys.Except(due))
        {
            _dueSince.TryRemove(replica, out _);
        }
        foreach (PartitionReplica replica in due.Where(replica => !_queued.ContainsKey(replica)))
        {
            stopping.ThrowIfCancellationRequested();
            _dueSince.TryAdd(replica, Time.GetTimestamp());
            if (await CompactAsync(replica, ShortPassBytesMax) == CompactionOutcome.TooLarge)
            {
                _queued[replica] = true;
                _lastLongPass = CompactAfterAsync(_lastLongPass, replica, stopping);
            }
        }
    }

    private static bool IsDue(PartitionReplica replica) =>
        !replica.IsRemoved && (replica.IsConfigured || replica.IsInternal) && replica.Log.Maintenance.MayNeedCompaction;

    private async Task CompactAfterAsync(Task previous, PartitionReplica replica, CancellationToken stopping)
    {
        await previous;
        await attempts.TryAsync(() => stopping.IsCancellationRequested ? Task.CompletedTask : CompactAsync(replica, long.MaxValue));
        _queued.TryRemove(replica, out _);
    }

    private async Task<CompactionOutcome> CompactAsync(PartitionReplica replica, long passBytesMax)
    {
        CompactionOutcome outcome = IsDue(replica) ? await replica.Log.Maintenance.CompactAsync(passBytesMax) : CompactionOutcome.CaughtUp;
        if (outcome == CompactionOutcome.CaughtUp)
        {
            _dueSince.TryRemove(replica, out _);
        }
        return outcome;
    }
}
