using System.Data.Common;
using StreamCoord.Brokers;
using StreamCoord.Events;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Figures;
using StreamCoord.Grains.InternalLogs;
using StreamCoord.Grains.Leadership;
using StreamCoord.Grains.Placement;
using StreamCoord.Grains.Topics;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Balancing;

/// <inheritdoc cref="IBrokerDrain"/>
internal sealed class BrokerDrain(
    ILeadershipTable table,
    ReplicaMoves moves,
    IClusterNodes nodes,
    IBrokers brokers,
    ICoordination tree,
    InternalTopics internalTopics,
    IClusterManifestProvider manifests,
    IEventLog? events = null
) : IBrokerDrain
{
    /// <inheritdoc/>
    public async Task<DrainReply> DrainAsync(NodeId broker)
    {
        NodeId[] alive = [.. nodes.Alive.Select(replica => replica.Node)];
        NodeId[] withJournals = [.. nodes.WithGrain(manifests, NodeFiguresGrain.TypeName)];
        try
        {
            if (
                DrainPlan.Make(
                    await table.ReadAllAsync(),
                    broker,
                    [.. alive.Select(node => new PlacedNode(node, brokers.Find(node)?.Rack))],
                    (node, topic) => withJournals.Contains(node) || !internalTopics.IsJournal(topic)
                )
                is not { } plan
            )
            {
                return new DrainReply(
                    ErrorCode.InvalidReplicationFactor,
                    $"Broker {broker} has partitions that already use all live brokers ({string.Join(", ", alive)}). "
                        + $"Start another broker, or lower their replication factor first.",
                    0
                );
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
            }
            return new DrainReply(ErrorCode.None, null, left);
        }
        catch (DbException failure)
        {
            return new DrainReply(ErrorCode.KafkaStorageError, $"The leadership table could not be read or written: {failure.Message}", 0);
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
