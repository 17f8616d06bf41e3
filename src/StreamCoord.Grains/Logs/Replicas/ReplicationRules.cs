using StreamCoord.Grains.Leadership;
using StreamCoord.Log;
using StreamCoord.Replication;

namespace StreamCoord.Grains.Replicas;

/// <summary>Derives a partition's replication options from its topic config and assignment. Pure.</summary>
internal static class ReplicationRules
{
    /// <summary>
    /// Applies until a restarted silo has read a topic's config. With the default minimum of 1, a leader that loses its followers meanwhile
    /// would commit alone and keep no replica eligible, whatever the topic demands. The default retention must not delete either.
    /// </summary>
    public static LogConfig Unconfigured { get; } = LogConfig.Default with { MinInsyncReplicas = 2, Deletes = false };

    /// <summary>
    /// Caps <c>min.insync.replicas</c> at the replica count (KIP-966). During a reassignment, that is the smaller of the original and
    /// target counts. Fewer than three replicas keep Kafka's commit rule, because their majority would not survive a failure. While the
    /// topic's rule is unknown, a partition keeps the one that it has.
    /// </summary>
    public static ReplicationOptions Make(TopicSettings topic, LeadershipRow row, ReplicaRoles roles, bool isInternal)
    {
        LogConfig config = topic.Log;
        int copies = Math.Min(row.Assignment.Origin.Count, row.Assignment.Target.Count);
        int inSyncMin = isInternal ? roles.InternalInSyncMin(copies) : Math.Min(config.MinInsyncReplicas, copies);
        bool isMajority = copies >= 3 && (topic.CommitsOnMajority ?? row.InSync.LaggingMax > 0);
        return new ReplicationOptions
        {
            CommitsOnMajority = isMajority,
            InSyncMin = isMajority ? Math.Max(inSyncMin, (Math.Min(copies, roles.InSyncMaxOf(row)) / 2) + 1) : inSyncMin,
            InSyncMax = roles.InSyncMaxOf(row),
            CountsFlushed = config.WaitsForFlush,
            PushesUnderWayMax = 1,
            // Each silo holds the tree in memory, and responds to a write only after applying it locally.
            IsReadEverywhere = row.TopicId == TreePartition.TopicId,
        };
    }
}
