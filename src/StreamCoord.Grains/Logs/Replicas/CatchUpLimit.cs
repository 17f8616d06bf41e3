using System.Collections.Concurrent;
using StreamCoord.Grains.Leadership;

namespace StreamCoord.Grains.Replicas;

/// <summary>Limits what a silo sends to out-of-sync replicas (restarted, new or reassigned). One per silo; thread-safe.</summary>
/// <param name="time">The clock.</param>
/// <param name="self">This node.</param>
/// <param name="rows">Shows which other leaders send to a node.</param>
/// <param name="bytesPerSecond">The limit for all such replicas together; 0 for none.</param>
internal sealed class CatchUpLimit(TimeProvider time, NodeId self, LeadershipCache rows, long bytesPerSecond)
{
    private static readonly TimeSpan CountInterval = TimeSpan.FromMilliseconds(250);

    private readonly ConcurrentDictionary<(Throttle, NodeId), BytePace> _paces = new();
    private readonly ConcurrentDictionary<NodeId, (int Count, long Changes, long At)> _senders = new();
    private long _moveBytesPerSecond;

    private enum Throttle
    {
        All,
        Kafka,
        Move,
    }

    /// <summary>Finds a node's <c>leader</c> and <c>follower.replication.throttled.rate</c>. Set once, at startup.</summary>
    public Func<NodeId, (long? Leader, long? Follower)> KafkaRates { get; set; } = _ => default;

    /// <summary>The balancer's limit for what a node sends, and for what it receives, in reassignments; 0 for none.</summary>
    public long MoveBytesPerSecond
    {
        get => Interlocked.Read(ref _moveBytesPerSecond);
        set => Interlocked.Exchange(ref _moveBytesPerSecond, value);
    }

    /// <summary>True if that limit spares a reassignment that replaces a lost replica, which then takes what the disks leave.</summary>
    public bool SparesHealing
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>Charges a push to every limit that applies, and waits until it fits them.</summary>
    /// <param name="replica">The leader.</param>
    /// <param name="receiver">The node that catches up.</param>
    /// <param name="sizeBytes">What was sent.</param>
    /// <param name="isBacklog">True if a reassignment copies records that are older than itself.</param>
    /// <param name="isOwed">False once commits wait for the receiver, which ends the wait.</param>
    public Task PayAsync(PartitionReplica replica, NodeId receiver, int sizeBytes, bool isBacklog, Func<bool> isOwed)
    {
        return Task.WhenAll(
            PayAsync(Throttle.All, self, () => bytesPerSecond > 0 ? bytesPerSecond : null),
            PayAsync(Throttle.Kafka, self, OfLeader),
            PayAsync(Throttle.Kafka, receiver, () => ShareOf(OfFollower(), receiver)),
            PayAsync(Throttle.Move, self, OfMove),
            PayAsync(Throttle.Move, receiver, () => ShareOf(OfMove(), receiver))
        );

        long? OfLeader() => AreListsUnknown() || Lists(replica.Settings.LeaderThrottledReplicas, self) ? KafkaRates(self).Leader : null;

        long? OfFollower() =>
            AreListsUnknown() || Lists(replica.Settings.FollowerThrottledReplicas, receiver) ? KafkaRates(receiver).Follower : null;

        // A throttle that the user gave replaces the balancer's, also if it is higher.
        long? OfMove() =>
            isBacklog && (OfLeader() ?? OfFollower()) is null && MoveBytesPerSecond is > 0 and var rate && !IsSpared() ? rate : null;

        bool IsSpared() =>
            SparesHealing && replica.Row is var row && row.Assignment.Removing.Except(row.InSync.Members.Select(each => each.Node)).Any();

        // A reassignment can open an unused replica, which then sends before it has read its topic's configuration.
        bool AreListsUnknown() => !replica.IsConfigured && !replica.IsInternal;

        bool Lists(IReadOnlySet<string> replicas, NodeId node) =>
            replicas.Count > 0 && (replicas.Contains("*") || replicas.Contains($"{replica.Partition}:{node}"));

        Task PayAsync(Throttle throttle, NodeId node, Func<long?> rate) =>
            _paces
                .GetOrAdd((throttle, node), _ => new BytePace(time))
                .PayAsync(sizeBytes, () => rate() is { } limit && isOwed() ? limit : null);
    }

    // Leaders push, so a receiver cannot pace itself. Instead, each leader that sends to it takes an equal share of its rate.
    private long? ShareOf(long? rate, NodeId receiver)
    {
        if (rate is null)
        {
            return null;
        }
        long changes = rows.Changes;
        (int count, long countedChanges, long at) = _senders.GetValueOrDefault(receiver);
        if (count == 0 || (countedChanges != changes && time.GetElapsedTime(at) >= CountInterval))
        {
            count = rows
                .All.Where(row =>
                    row.InSync.Members.Count < row.Replicas.Count
                    && rows.Roles.IsToLead(row, receiver)
                    && row.InSync.Members.All(member => member.Node != receiver)
                )
                .Select(row => row.LeaderNode ?? self)
                .Union([self])
                .Count();
            _senders[receiver] = (count, changes, time.GetTimestamp());
        }
        return rate / count;
    }
}
