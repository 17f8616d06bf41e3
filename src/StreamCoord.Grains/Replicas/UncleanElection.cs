using Microsoft.Extensions.Logging;
using StreamCoord.Events;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Leadership;
using StreamCoord.Partitions;
using StreamCoord.Replication;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Replicas;

/// <inheritdoc cref="IUncleanElection"/>
/// <remarks>
/// Marks the chosen replica as eligible. It is then elected like any other eligible replica, and waits out the lease of a leader that may
/// still be running.
/// </remarks>
internal sealed partial class UncleanElection(
    ILeadershipTable table,
    ReplicaRegistry replicas,
    Peers peers,
    IClusterNodes nodes,
    ILogger<UncleanElection> logger,
    Lazy<ITopicNames?> names,
    IEventLog? events = null
) : IUncleanElection
{
    /// <inheritdoc/>
    public async Task<UncleanElectionReply> ElectAsync(TopicId topicId, int partition, bool acceptLoss)
    {
        if (await table.FindAsync(topicId, partition) is not { } row)
        {
            return Refuse(ErrorCode.UnknownTopicOrPartition, $"There is no partition {partition}.");
        }
        ReplicaId[] complete = [.. row.InSync.Members.Concat(row.InSync.Eligible).Where(nodes.Alive.Contains)];
        if (complete.Length > 0)
        {
            return Refuse(
                ErrorCode.ElectionNotNeeded,
                $"Node {complete[0].Node} has every committed record and is running: it leads the partition, or will in a moment."
            );
        }
        string lost = string.Join(", ", row.InSync.Members.Select(member => member.Node));
        if (await FindNewestAsync(row) is not var (newest, end))
        {
            return Refuse(
                ErrorCode.EligibleLeadersNotAvailable,
                $"No replica of the partition is running. Start one of the nodes {string.Join(", ", row.Replicas)}; "
                    + $"node {lost} has every committed record."
            );
        }
        if (!acceptLoss)
        {
            return new UncleanElectionReply(
                ErrorCode.None,
                $"Node {newest.Node} would lead: its log ends at offset {end.EndOffset}. "
                    + $"Later records, which only node {lost} has, would be lost permanently.",
                newest.Node,
                end.EndOffset
            );
        }
        var change = new InSyncChange(row.LeaderEpoch, row.InSync.Version, row.InSync.Members) { Eligible = [newest] };
        IReadOnlyList<LeadershipRow> changed = await table.ChangeInSyncAsync([new MemberChange(topicId, partition, change)]);
        if (changed is not [{ } now] || !now.InSync.Eligible.Contains(newest))
        {
            return Refuse(ErrorCode.RequestTimedOut, "The partition's leadership changed during the request. Retry.");
        }
        LogElects(logger, newest.Node, partition, topicId, end.EndOffset, lost);
        events?.Changed(
            "Forced an unclean election in",
            SubjectKinds.Topic,
            names.Value?.FindName(topicId) ?? topicId.ToString(),
            $"partition={partition}\nin sync={lost}",
            $"partition={partition}\nin sync={newest.Node}\nend offset={end.EndOffset}"
        );
        await replicas.NotifyAsync(changed);
        return new UncleanElectionReply(
            ErrorCode.None,
            $"Node {newest.Node} will become the leader in a few seconds, at offset {end.EndOffset}. "
                + $"Later records, which only node {lost} has, are lost.",
            newest.Node,
            end.EndOffset
        );
    }

    private async Task<(ReplicaId Replica, ReplicaEnd End)?> FindNewestAsync(LeadershipRow row)
    {
        (ReplicaId Replica, ReplicaEnd? End)[] ends = await Task.WhenAll(
            nodes
                .Alive.Where(replica => row.Replicas.Contains(replica.Node))
                .Select(async replica =>
                    (
                        replica,
                        replica.Node == nodes.Self ? await replicas.FindEndAsync(row.TopicId, row.Partition)
                        : peers.Find(replica.Node) is { } service ? await service.FindEnd(row.TopicId, row.Partition)
                        : null
                    )
                )
        );
        return ends.Where(each => each.End is not null)
            .OrderByDescending(each => (each.End!.Value.LastEpoch.Value, each.End.Value.EndOffset.Value))
            .Select(each => ((ReplicaId, ReplicaEnd)?)(each.Replica, each.End!.Value))
            .FirstOrDefault();
    }

    private static UncleanElectionReply Refuse(ErrorCode error, string message) => new(error, message, null, Offset.None);

    [LoggerMessage(
        2839,
        LogLevel.Warning,
        "Unclean election requested by an operator: node {Node} will lead partition {Partition} of topic {TopicId} from offset "
            + "{EndOffset}. Later records, which only node {Lost} has, are lost."
    )]
    private static partial void LogElects(ILogger logger, NodeId node, int partition, TopicId topicId, Offset endOffset, string lost);
}
