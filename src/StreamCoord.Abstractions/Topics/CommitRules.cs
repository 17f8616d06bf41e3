namespace StreamCoord.Topics;

/// <summary>The values of <see cref="TopicConfigs.CommitRule"/>.</summary>
internal static class CommitRules
{
    /// <summary>A write waits for every in-sync replica, as in Kafka.</summary>
    public const string InSync = "in-sync";

    /// <summary>A write waits for a majority of the replicas, and at least <c>min.insync.replicas</c>, as in ZooKeeper.</summary>
    public const string Majority = "majority";
}
