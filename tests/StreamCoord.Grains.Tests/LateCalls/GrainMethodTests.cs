using System.Reflection;
using StreamCoord.Grains.Hosting;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Tests.LateCalls;

/// <summary>Any call can arrive twice, or after its target was created again. So each grain method of the server needs a guard.</summary>
public sealed class GrainMethodTests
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

    /// <summary>The methods that no test here delivers late, by their guard. A name without a method covers an interface.</summary>
    private static readonly Dictionary<string, string> Guarded = new()
    {
        ["It names a member and its generation or epoch."] =
            "IConsumerGroupGrain.Join IConsumerGroupGrain.Sync IConsumerGroupGrain.Heartbeat IConsumerGroupGrain.Leave "
            + "IConsumerGroupGrain.ConsumerHeartbeat ILedConsumerGroupGrain.StreamsHeartbeat IStreamsGroupGrain.Heartbeat "
            + "IShareGroupGrain.Heartbeat",
        ["It takes or answers jobs under a lock, which names the member and expires."] =
            "IQueueGrain ISharePartitionGrain.Take ISharePartitionGrain.Wait ISharePartitionGrain.Acknowledge ISharePartitionGrain.Release",
        ["A producer's epoch, a coordinator's epoch or a term fences it."] =
            "ITransactionGrain IConsumerGroupGrain.CommitTransactionOffsets IPartitionGrain.WriteMarker INodeDeletionsGrain.WriteMarker "
            + "INodeDeletionsGrain.WriteDeferredMarker IReplicaService ITreeLeaseGrain IMirrorTaskGrain",
        ["It names the writer of a share partition, which the next one replaces."] =
            "ILedShareGroupGrain.Open ILedShareGroupGrain.Write ILedShareGroupGrain.AddCompletion",
        ["It names a session or a connection, and the sequencer fences an earlier sender."] = "IZNodeTreeGrain IZNodeClientGrain",
        ["It names the id of a topic, a deletion, a backup or a copy."] =
            "IConsumerGroupGrain.ForgetTopic ILedConsumerGroupGrain.ReturnOffsets IDeadLetterGrain ISharePartitionGrain.Change "
            + "ILedRestoreGrain IBackupNodeGrain INodeTierReplicasGrain INodeDeletionsGrain.Announce ITopicKeeperGrain.Undelete "
            + "ITreeCopyGrain.Copy",
        ["It has a ticket."] = "IMirrorGrain",
        ["It only raises a counter."] = "IProducerIdGrain IPartitionGrain.BeginTerm ITreeCopyGrain.RaiseEpoch",
        ["It acts on the present state, as the silo does by itself."] =
            "IConsumerGroupGrain.Maintain ILedConsumerGroupGrain.YieldToShares ITopicKeeperGrain.Publish IReplicaConfigsGrain "
            + "INodeTablesGrain.Commit",
        ["It changes only what a silo caches, reports or logs."] =
            "IZNodeGrain INodeFiguresGrain.EndStep INodeLoggingGrain.Alter ILedConsumerGroupGrain.ReportStreamsFailure "
            + "IStreamsGroupGrain.ReportFailure IZNodeObserver IConnectionsObserver",
    };

    [Fact]
    public void EveryMethod_IsARead_ACase_OrGuarded()
    {
        MethodInfo[] changes =
        [
            .. new[] { typeof(ITopicGrain), typeof(BrokerFeatures) }
                .SelectMany(type => type.Assembly.GetTypes())
                .Where(type => type.IsInterface && type.IsAssignableTo(typeof(IAddressable)))
                .SelectMany(grain => grain.GetMethods())
                .Where(method =>
                    !ReadVerbs.Any(verb => method.Name.StartsWith(verb, StringComparison.Ordinal))
                    || method.Name.EndsWith("Create", StringComparison.Ordinal)
                ),
        ];
        string[] decided =
        [
            .. LateTopicCallTests.Methods,
            .. LateChangeTests.Methods,
            .. Guarded.Values.SelectMany(names => names.Split(' ')),
        ];

        Assert.Empty(changes.Select(NamesOf).Where(names => !names.Intersect(decided).Any()).Select(names => names[0]));
        Assert.Empty(decided.Except(changes.SelectMany(NamesOf)));
    }

    private static string[] NamesOf(MethodInfo method) => [$"{method.DeclaringType!.Name}.{method.Name}", method.DeclaringType.Name];
}
