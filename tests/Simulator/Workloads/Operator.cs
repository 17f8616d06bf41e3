using StreamCoord.Groups;
using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.Simulator.Kafka;
using StreamCoord.Topics;

namespace StreamCoord.Simulator.Workloads;

/// <summary>Moves replicas, elects leaders and changes settings, also for the coordinators' topics. Any attempt may be refused.</summary>
internal sealed class Operator(Cluster cluster) : Workload(cluster, "operator", cluster.World.Pick(200, 1_000, 3_000))
{
    private int _moveCount;
    private int _electionCount;
    private int _changeCount;

    public override IEnumerable<(string Name, int Count)> Activity =>
        [("reassignments", _moveCount), ("elections", _electionCount), ("changes of settings", _changeCount)];

    protected override async Task RunRoundAsync()
    {
        var metadata = await Client.TryAskAsync<MetadataResponse>(Route.AnyBroker, new MetadataRequest { Topics = null }, 12);
        bool isInternal = World.Chance(60);
        MetadataResponse.MetadataResponseTopic[] topics =
        [
            .. (metadata?.Topics ?? []).Where(each => isInternal ? CoordinatorTopics.All.Contains(each.Name) : !each.IsInternal),
        ];
        if (topics is [] || World.Pick(topics) is not { Name: { } topic, Partitions: [_, ..] partitions })
        {
            return;
        }
        if (World.Chance(15))
        {
            await ChangeCommitRuleAsync(topic);
            return;
        }
        MetadataResponse.MetadataResponsePartition partition = World.Pick(partitions);
        int[] nodes = [.. World.Chance(50) ? partition.ReplicaNodes : Client.Cluster.Machines.Select(machine => machine.Number)];
        World.Random.Shuffle(nodes);
        await MoveAsync(topic, partition.PartitionIndex, [.. nodes.Take(Client.Cluster.Setup.ReplicationFactor)]);
        if (World.Chance(50) && partition.ReplicaNodes.Count == Client.Cluster.Setup.ReplicationFactor)
        {
            // Back, to the silo that may still remember the partition.
            await World.DelayAsync(World.Between(0, 1_000));
            await MoveAsync(topic, partition.PartitionIndex, partition.ReplicaNodes);
        }
    }

    private async Task MoveAsync(string topic, int partition, IReadOnlyList<int> nodes)
    {
        _moveCount += await Client.TryReassignAsync(new(topic, partition), nodes) ? 1 : 0;
        _electionCount += await Client.TryElectAsync(new(topic, partition)) ? 1 : 0;
    }

    private async Task ChangeCommitRuleAsync(string topic)
    {
        string rule = World.Pick(Topics.CommitRules.Majority, Topics.CommitRules.InSync);
        Client.Note($"{topic} is to commit by {rule}");
        IncrementalAlterConfigsRequest change = Requests.Configure(Requests.TopicResource, topic, TopicConfigs.CommitRule, rule);
        var changed = await Client.TryAskAsync<IncrementalAlterConfigsResponse>(Route.AnyBroker, change, 1);
        _changeCount += changed is { Responses: [{ ErrorCode: 0 }] } ? 1 : 0;
    }
}
