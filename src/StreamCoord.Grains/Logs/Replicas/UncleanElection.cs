using Microsoft.Extensions.Logging;
using StreamCoord.Events;
using StreamCoord.Grains.Leadership;
using StreamCoord.Partitions;
using StreamCoord.Replication;

namespace StreamCoord.Grains.Replicas;

/// <inheritdoc cref="IUncleanElection"/>
/// <remarks>
/// Claims one of the <see cref="UncleanEpochs"/> for the chosen replica, which then takes over from itself. A replica that is out of sync
/// is first marked as eligible, so that it waits out the lease of a leader that may still be running.
/// </remarks>
internal sealed partial class UncleanElection(ReplicaContext context, ILogger<UncleanElection> logger, IEventLog? events = null)
    : IUncleanElection
{
    private const int ConcurrentMax = 32;

    private const string TreeLoss =
        " They can include the newest topics, deletions, settings and ACLs, and the list of the tier's newest objects.";

    /// <inheritdoc/>
    public async Task<UncleanElectionReply> ElectAsync(TopicId topicId, int partition, bool acceptLoss)
    {
        if (await context.Table.FindAsync(topicId, partition) is not { } row)
        {
            return Refuse(ErrorCode.UnknownTopicOrPartition, $"There is no partition {partition}.");
        }
        ReplicaId[] complete = [.. row.InSync.Members.Concat(row.InSync.Eligible).Where(context.Nodes.Alive.Contains)];
        if (Choose(row, complete, await FindEndsAsync(row)) is not var (chosen, end, holders))
        {
            return complete.Length > 0
                ? Refuse(
                    ErrorCode.ElectionNotNeeded,
                    $"Node {complete[0].Node} is in sync and running: it leads the partition, or will in a moment."
                )
                : Refuse(
                    ErrorCode.EligibleLeadersNotAvailable,
                    $"No replica of the partition is running. Start one of the nodes {string.Join(", ", row.Replicas)}; "
                        + $"node {string.Join(", ", row.InSync.Members)} has every committed record."
                );
        }
        string lost = string.Join(", ", holders);
        string further = topicId == TreePartition.TopicId ? TreeLoss : "";
        if (!acceptLoss)
        {
            return new UncleanElectionReply(
                ErrorCode.None,
                $"Node {chosen.Node} would lead: its log ends at offset {end}. "
                    + $"Records that only node {lost} has would be lost permanently.{further}",
                chosen.Node,
                end
            );
        }
        if (await TryClaimAsync(row, chosen) is not { } elected)
        {
            return Refuse(ErrorCode.RequestTimedOut, "The partition's leadership changed during the request. Retry.");
        }
        LogElects(logger, chosen.Node, partition, context.Topics.Of(topicId), end, lost);
        events?.Changed(
            "Forced an unclean election in",
            SubjectKinds.Topic,
            context.Topics.Of(topicId),
            $"partition={partition}\nin sync={string.Join(", ", row.InSync.Members)}",
            $"partition={partition}\nin sync={chosen.Node}\nend offset={end}"
        );
        context.Rows.See(elected);
        await context.Peers.AnnounceAsync([elected]);
        return new UncleanElectionReply(
            ErrorCode.None,
            $"Node {chosen.Node} will become the leader in a few seconds, at offset {end}. "
                + $"Records that only node {lost} has are lost.{further}",
            chosen.Node,
            end
        );
    }

    /// <inheritdoc/>
    public async Task<IReadOnlyList<(TopicPartition Partition, UncleanElectionReply Reply)>> ElectAllAsync(bool acceptLoss)
    {
        List<(TopicPartition, UncleanElectionReply Reply)> replies = [];
        foreach (LeadershipRow[] rows in context.Rows.Topics.SelectMany(context.Rows.RowsOf).Chunk(ConcurrentMax).ToArray())
        {
            replies.AddRange(
                rows.Select(row => new TopicPartition(context.Topics.Of(row.TopicId), row.Partition))
                    .Zip(await Task.WhenAll(rows.Select(row => ElectAsync(row.TopicId, row.Partition, acceptLoss))))
            );
        }
        return [.. replies.Where(each => each.Reply.Error is not (ErrorCode.ElectionNotNeeded or ErrorCode.UnknownTopicOrPartition))];
    }

    // Returns the replica to elect, and those whose records would be lost. Null if no election is needed or possible.
    private static (ReplicaId Chosen, Offset End, IEnumerable<ReplicaId> Holders)? Choose(
        LeadershipRow row,
        ReplicaId[] complete,
        Dictionary<ReplicaId, ReplicaEnd> ends
    )
    {
        if (complete.Length == 0 && ends.Count > 0)
        {
            (ReplicaId newest, ReplicaEnd end) = ends.MaxBy(each => (each.Value.LastEpoch, each.Value.EndOffset));
            return (newest, end.EndOffset, row.InSync.Members);
        }
        ReplicaId[] contesting = [.. ends.Keys.Where(replica => ends[replica].IsContesting)];
        foreach (ReplicaId replica in complete.Where(ends.ContainsKey))
        {
            if (ends[replica].IsWaiting)
            {
                return (replica, ends[replica].EndOffset, row.InSync.Members.Concat(row.InSync.Eligible).Except(complete));
            }
            if (replica.Node == row.LeaderNode && contesting.Length > 0)
            {
                return (replica, ends[replica].EndOffset, contesting);
            }
        }
        return null;
    }

    private async Task<LeadershipRow?> TryClaimAsync(LeadershipRow row, ReplicaId chosen)
    {
        LeaderEpoch epoch = row.LeaderEpoch;
        if (!row.InSync.MayLead(chosen))
        {
            var change = new InSyncChange(epoch, row.InSync.Version, row.InSync.Members)
            {
                Eligible = [chosen],
                LaggingMax = Math.Min(row.InSync.LaggingMax, row.InSync.Members.Count),
            };
            row = await context.Changes.ChangeAsync(row, change) ?? row;
        }
        return row.LeaderEpoch == epoch ? await context.Table.TryClaimForAsync(chosen, row, UncleanEpochs.After(epoch)) : null;
    }

    private async Task<Dictionary<ReplicaId, ReplicaEnd>> FindEndsAsync(LeadershipRow row)
    {
        ReplicaId[] running = [.. context.Nodes.Alive.Where(row.Keeps)];
        ReplicaEnd?[] ends = await Task.WhenAll(running.Select(replica => context.Peers.FindEndAsync(replica.Node, row)));
        return running.Zip(ends).Where(each => each.Second is not null).ToDictionary(each => each.First, each => each.Second!.Value);
    }

    private static UncleanElectionReply Refuse(ErrorCode error, string message) => new(error, message, null, Offset.None);

    [LoggerMessage(
        2839,
        LogLevel.Warning,
        "Unclean election requested by an operator: node {Node} will lead partition {Partition} of topic {Topic} from offset "
            + "{EndOffset}. Records that only node {Lost} has are lost."
    )]
    private static partial void LogElects(ILogger logger, NodeId node, int partition, string topic, Offset endOffset, string lost);
}
