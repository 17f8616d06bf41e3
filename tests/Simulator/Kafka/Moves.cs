using StreamCoord.Protocol.Kafka.Messages;

namespace StreamCoord.Simulator.Kafka;

/// <summary>Reassignments and elections. Any of them may be refused.</summary>
internal static class Moves
{
    private const int ElectionsMax = 10;

    public static async Task<bool> TryReassignAsync(this KafkaClient client, Route.Leader partition, IReadOnlyList<int> nodes)
    {
        client.Note($"{partition.Topic}-{partition.Partition} is to move to {string.Join(',', nodes)}");
        var move = new AlterPartitionReassignmentsRequest
        {
            Topics = [new() { Name = partition.Topic, Partitions = [new() { PartitionIndex = partition.Partition, Replicas = nodes }] }],
        };
        var moved = await client.TryAskAsync<AlterPartitionReassignmentsResponse>(Route.AnyBroker, move, 0);
        return moved is { Responses: [{ Partitions: [{ ErrorCode: 0 }] }] };
    }

    public static async Task<bool> TryElectAsync(this KafkaClient client, Route.Leader partition)
    {
        var elect = new ElectLeadersRequest { TopicPartitions = [new() { Topic = partition.Topic, Partitions = [partition.Partition] }] };
        var elected = await client.TryAskAsync<ElectLeadersResponse>(Route.AnyBroker, elect, 2);
        return elected is { ReplicaElectionResults: [{ PartitionResult: [{ ErrorCode: 0 }] }] };
    }

    /// <summary>Takes a partition from its leader, which also loses its replica if a machine is spare.</summary>
    /// <returns>A function that gives it back.</returns>
    public static async Task<Func<Task>> MoveAwayAsync(this KafkaClient client, Route.Leader partition)
    {
        if (await client.TryDescribeAsync(partition) is not { LeaderId: >= 0 and var leader, ReplicaNodes: var replicas })
        {
            return () => Task.CompletedTask;
        }
        int[] others = [.. replicas.Union(client.Cluster.Machines.Select(machine => machine.Number)).Except([leader])];
        await client.MoveAsync(partition, [.. others.Append(leader).Take(client.Cluster.Setup.ReplicationFactor)]);
        return () => client.MoveAsync(partition, [.. others.Prepend(leader).Take(client.Cluster.Setup.ReplicationFactor)]);
    }

    private static async Task MoveAsync(this KafkaClient client, Route.Leader partition, int[] nodes)
    {
        for (int left = await client.TryReassignAsync(partition, nodes) ? ElectionsMax : 0; left > 0; left--)
        {
            await client.TryElectAsync(partition);
            await client.World.DelayAsync(200);
            if (
                await client.TryDescribeAsync(partition) is not { } now
                || (now.LeaderId == nodes[0] && now.ReplicaNodes.Count == nodes.Length)
            )
            {
                return;
            }
        }
    }

    private static async Task<MetadataResponse.MetadataResponsePartition?> TryDescribeAsync(this KafkaClient client, Route.Leader partition)
    {
        MetadataRequest request = Requests.Describe(partition.Topic);
        var metadata = await client.TryAskAsync<MetadataResponse>(Route.AnyBroker, request, 12);
        return metadata?.Topics[0].Partitions.FirstOrDefault(each => each.PartitionIndex == partition.Partition);
    }
}
