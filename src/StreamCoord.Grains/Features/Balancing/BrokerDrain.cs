using System.Data.Common;
using StreamCoord.Brokers;
using StreamCoord.Events;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Leadership;
using StreamCoord.Grains.Placement;
using StreamCoord.Grains.Topics;
using StreamCoord.Topics;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Balancing;

/// <inheritdoc cref="IBrokerDrain"/>
internal sealed class BrokerDrain(
    ILeadershipTable table,
    ReplicaMoves moves,
    IClusterNodes nodes,
    IBrokers brokers,
    ICoordination tree,
    ITopicNames names,
    DeletedTopicCache deleted,
    BalancePolicyStore? policies = null,
    IEventLog? events = null
) : IBrokerDrain
{
    private const int NamedMax = 10;

    /// <inheritdoc/>
    public Task<DrainReply> DrainAsync(NodeId broker) => DrainAsync(broker, lowersFactor: false);

    /// <inheritdoc/>
    public Task<DrainReply> ShrinkAsync(NodeId broker) => DrainAsync(broker, lowersFactor: true);

    private async Task<DrainReply> DrainAsync(NodeId broker, bool lowersFactor)
    {
        NodeId[] alive = [.. nodes.Alive.Select(replica => replica.Node)];
        try
        {
            IReadOnlyList<LeadershipRow> rows = await table.ReadAllAsync();
            // Other drained brokers are the last resort. Otherwise two that leave together would pass replicas back and forth.
            IReadOnlyList<int> drained = policies is not null && alive.Contains(broker) ? (await policies.ReadAsync()).Drained : [];
            if (
                (PlanFor(rows, alive.Where(node => node == broker || !drained.Contains(node.Value))) ?? PlanFor(rows, alive))
                is not { } plan
            )
            {
                return new DrainReply(
                    ErrorCode.InvalidReplicationFactor,
                    $"Broker {broker} has partitions that already use all live brokers ({string.Join(", ", alive)}): "
                        + $"{Name(DrainPlan.FindCrowded(rows, broker, alive))}. "
                        + (
                            lowersFactor
                                ? "Start or remove the brokers that are down."
                                : $"Start another broker, or let 'streamcoord cluster remove {broker} --lower-replication' drop "
                                    + "these replicas."
                        ),
                    0
                );
            }
            if (alive.Contains(broker))
            {
                await MarkAsync(broker, isDrained: true);
            }
            if (await moves.MoveAllAsync(plan) is { } refusal)
            {
                return new DrainReply(refusal.Error, refusal.Message, 0);
            }
            if (plan.Count > 0)
            {
                events?.Changed("Drained", SubjectKinds.Broker, broker.ToString(), after: $"reassigned partitions={plan.Count}");
            }
            int left = DrainPlan.CountLeft(await table.ReadAllAsync(), broker, alive);
            if (left == 0 && !alive.Contains(broker))
            {
                await UnlistAsync(broker);
                await MarkAsync(broker, isDrained: false);
            }
            return new DrainReply(ErrorCode.None, null, left);
        }
        catch (DbException failure)
        {
            return new DrainReply(ErrorCode.KafkaStorageError, $"The leadership table could not be read or written: {failure.Brief()}", 0);
        }
        catch (Exception failure) when (failure.IsUnavailable())
        {
            return new DrainReply(
                ErrorCode.KafkaStorageError,
                $"The drain of broker {broker} could not be recorded: {failure.Brief()} Retry.",
                0
            );
        }

        // Every silo has a replica of the tree until it is removed. One that is down itself cannot wait for others.
        NodeId[] AwayIn(IReadOnlyList<LeadershipRow> rows) =>
            alive.Contains(broker)
                ? [.. rows.Where(row => row.TopicId == TreePartition.TopicId).SelectMany(row => row.Replicas).Except(alive)]
                : [];

        IReadOnlyList<(LeadershipRow Row, IReadOnlyList<NodeId> Target)>? PlanFor(
            IReadOnlyList<LeadershipRow> rows,
            IEnumerable<NodeId> hosts
        ) =>
            DrainPlan.Make(
                rows,
                broker,
                [.. hosts.Select(node => new PlacedNode(node, brokers.Find(node)?.Rack))],
                lowersFactor,
                AwayIn(rows)
            );
    }

    private string Name(IEnumerable<LeadershipRow> rows)
    {
        string[] topics =
        [
            .. from row in rows
            group row by names.FindName(row.TopicId)
                ?? (
                    deleted.Find(row.TopicId) is { } kept ? $"the deleted topic {kept.Name} (see 'streamcoord undo')" : $"{row.TopicId}"
                ) into topic
            orderby TopicName.IsInternal(topic.Key), topic.Key
            select topic.Count() == 1 ? $"{topic.Key}-{topic.First().Partition}" : $"{topic.Count()} of {topic.Key}",
        ];
        return string.Join(", ", topics.Take(NamedMax)) + (topics.Length > NamedMax ? ", and those of further topics" : "");
    }

    // The mark keeps the balancer from filling the broker again. It goes with the broker, so that a later silo can reuse the id.
    private async Task MarkAsync(NodeId broker, bool isDrained)
    {
        if (
            policies is not null
            && await policies.ReadAsync() is var now
            && (now.Drained.Contains(broker.Value) != isDrained || now.Maintenance.Contains(broker.Value))
        )
        {
            await policies.ChangeAsync(policy =>
                isDrained ? policy.Without(broker) with { Drained = [.. policy.Drained.Union([broker.Value])] } : policy.Without(broker)
            );
        }
    }

    // Removes the broker from the server list for ZooKeeper clients. If a starting silo overwrites this, the next drain corrects it.
    private async Task UnlistAsync(NodeId broker)
    {
        ZNodeReply now = await tree.RequestAsync(ZNodeCaller.Service, new GetDataOperation(ServerConfiguration.Path));
        ServerConfiguration servers = ServerConfiguration.Parse(now.Data.GetValueOrDefault().Span);
        if (servers.Find(broker) is not null)
        {
            await tree.RequestAsync(
                ZNodeCaller.Service,
                new SetDataOperation(ServerConfiguration.Path, servers.Without(broker).Write(tree.AppliedZxid))
            );
        }
    }
}
