using System.Reflection;
using StreamCoord.Grains.Hosting;
using StreamCoord.TestSupport.Simulation;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Tests.LateCalls;

/// <summary>Any call can arrive twice, or after its target was created again. So each grain method of the server needs a guard.</summary>
public sealed class GrainMethodTests
{
    /// <summary>The methods that get no echo and have no case here, by their guard. A name without a method covers an interface.</summary>
    private static readonly Dictionary<string, string> Guarded = new()
    {
        ["It releases the jobs of a member that has left."] = "IQueueGrain.Release",
        ["Its sender begins a new epoch if the response is missing."] =
            "IPartitionGrain.WriteMarker INodeDeletionsGrain.WriteMarker INodeDeletionsGrain.WriteDeferredMarker",
        ["A leader's epoch fences it."] = "IReplicaService",
        ["It names the zxid of the mirror's state."] = "IMirrorTaskGrain",
        ["Its sender ends the connection if the response is missing, and the connection's silo refuses a copy."] = "IZNodeClientGrain",
        ["It names the id of a topic, a backup or a copy."] =
            "IDeadLetterGrain ISharePartitionGrain.Change ILedRestoreGrain IBackupNodeGrain.KeepMaintenanceAway INodeTierReplicasGrain "
            + "IBackupNeedsGrain IBackupUploadGrain ITreeCopyGrain.Copy",
        ["It fences the producer, whose next request fails with that error."] = "ITransactionGrain.InitProducer",
        ["It names a member and its epoch. As in Kafka, a late one may give up partitions."] =
            "IConsumerGroupGrain.ConsumerHeartbeat ILedConsumerGroupGrain.StreamsHeartbeat IStreamsGroupGrain.Heartbeat",
        ["It names a member and the number of its report."] = "ILedConsumerGroupGrain.Skip",
        ["It names a saved change, which is removed once it is undone."] = "ILedShareGroupGrain.Restore ISavedChangesGrain.Remove",
        ["It repeats what an operator has said about a clock a moment before."] = "INodeClockGrain.Confirm",
        ["An app sends it once, unless it only reads, or renews or ends a session."] = "ITopic IPartition IZNode IZNodeTree",
        ["A watcher gets each event at least once."] = "IZNodeWatcher",
        ["It only raises a counter."] = "ITreeCopyGrain.RaiseEpoch",
        ["Only a standalone silo calls it, on itself. A cluster uses ITreeLeaseGrain.Report."] = "IZNodeTreeGrain.Touch",
        ["It acts on the present state, as the silo does by itself."] = "INodeTablesGrain.Commit",
        ["It changes only what a silo reports or logs."] =
            "INodeLoggingGrain.Alter ILedConsumerGroupGrain.ReportStreamsFailure IStreamsGroupGrain.ReportFailure IZNodeObserver "
            + "IConnectionsObserver",
    };

    [Fact]
    public void EveryMethod_IsARead_ACase_Echoed_OrGuarded()
    {
        MethodInfo[] changes =
        [
            .. new[] { typeof(ITopicGrain), typeof(BrokerFeatures) }
                .SelectMany(type => type.Assembly.GetTypes())
                .Where(type => type.IsInterface && type.IsAssignableTo(typeof(IAddressable)))
                .SelectMany(grain => grain.GetMethods())
                .Where(GrainMethods.MayChange),
        ];
        string[] decided =
        [
            .. LateTopicCallTests.Methods,
            .. LateChangeTests.Methods,
            .. GrainMethods.Echoed,
            .. Guarded.Values.SelectMany(names => names.Split(' ')),
        ];

        Assert.Empty(changes.Select(NamesOf).Where(names => !names.Intersect(decided).Any()).Select(names => names[0]));
        Assert.Empty(decided.Except(changes.SelectMany(NamesOf)));
    }

    private static string[] NamesOf(MethodInfo method) => [GrainMethods.NameOf(method), method.DeclaringType!.Name];
}
