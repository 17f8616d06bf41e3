using System.Reflection;

namespace StreamCoord.TestSupport.Simulation;

/// <summary>What the tests of late calls know about the methods of grains.</summary>
internal static class GrainMethods
{
    private static readonly string[] ReadVerbs =
    [
        "Describe",
        "Fetch",
        "Find",
        "Get",
        "List",
        "Locate",
        "Measure",
        "Plan",
        "Read",
        "Verify",
    ];

    /// <summary>The methods that the simulator's schedules with echoes must reach.</summary>
    public static string[] Echoed { get; } =
        (
            "IBackupNodeGrain.End IBackupNodeGrain.Hold IBackupNodeGrain.Release IConsumerGroupGrain.CommitOffsets "
            + "IConsumerGroupGrain.CommitTransactionOffsets IConsumerGroupGrain.ForgetTopic IConsumerGroupGrain.Heartbeat "
            + "IConsumerGroupGrain.Join IConsumerGroupGrain.Leave IConsumerGroupGrain.Maintain IConsumerGroupGrain.Sync "
            + "ILedConsumerGroupGrain.ReturnOffsets ILedConsumerGroupGrain.YieldToShares ILedShareGroupGrain.AddCompletion "
            + "ILedShareGroupGrain.Open ILedShareGroupGrain.Write INodeDeletionsGrain.Announce INodeFiguresGrain.EndStep "
            + "IPartitionGrain.BeginTerm IProducerIdGrain.Next IQueueGrain.Acknowledge IQueueGrain.Take IReplicaConfigsGrain.Refresh "
            + "IShareGroupGrain.Heartbeat ISharePartitionGrain.Acknowledge ISharePartitionGrain.Release ISharePartitionGrain.Take "
            + "ISharePartitionGrain.Wait ITopicKeeperGrain.Publish ITopicKeeperGrain.Undelete ITransactionGrain.End "
            + "ITransactionGrain.Enter ITransactionGrain.LeaveToTree ITransactionGrain.Maintain ITreeLeaseGrain.Report "
            + "IZNodeGrain.Activate IZNodeGrain.Pin IZNodeGrain.Unpin IZNodeTreeGrain.ResumeSession IZNodeTreeGrain.Submit "
            + "IZNodeTreeGrain.Sync ITopicImageGrain.Refresh"
        ).Split(' ');

    public static string NameOf(MethodInfo method) => $"{method.DeclaringType!.Name}.{method.Name}";

    public static bool MayChange(MethodInfo method) =>
        !ReadVerbs.Any(verb => method.Name.StartsWith(verb, StringComparison.Ordinal))
        || method.Name.EndsWith("Create", StringComparison.Ordinal);
}
