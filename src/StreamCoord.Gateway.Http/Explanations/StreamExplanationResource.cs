using StreamCoord.Api.Models;
using StreamCoord.Brokers;
using StreamCoord.Clocks;
using StreamCoord.Events;
using StreamCoord.Figures;
using StreamCoord.Gateway.Http.Groups;
using StreamCoord.Gateway.Http.Queues;
using StreamCoord.Gateway.Http.Topics;
using StreamCoord.Groups;
using StreamCoord.Partitions;
using StreamCoord.Security;
using StreamCoord.Topics;
using StreamCoord.Transactions;

namespace StreamCoord.Gateway.Http.Explanations;

/// <summary>Collects the facts that explain a topic or a group.</summary>
internal sealed class StreamExplanationResource(
    IGrainFactory grains,
    GroupReader groups,
    HeardTopics topics,
    IBrokers brokers,
    EventResource events,
    TimeProvider time
)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    private HashSet<NodeId> Alive => [.. brokers.Alive.Select(broker => broker.NodeId)];

    public async Task<Explanation> ExplainTopicAsync(HttpContext context)
    {
        TopicDescription topic = TopicLookup.Unwrap(await DescribeAsync(RequestParameters.Topic(context)));
        (OpenTransaction[] open, string[] gaps) = await ListOpenAsync(context);
        IReadOnlyList<NodeId> silent = (await FigureView.OfAsync(context)).Snapshot.Silent;
        Explanation found = Findings.OfTopic(
            topic,
            Alive,
            silent,
            [.. open.Where(transaction => transaction.Partition.Topic == topic.Name)]
        );
        found = found with { Evidence = [.. found.Evidence, .. gaps, .. await TierRoutes.ExplainAsync(context, topic)] };
        return await events.CompleteAsync(found, SubjectKinds.Topic, topic.Name);
    }

    public async Task<Explanation> ExplainGroupAsync(HttpContext context)
    {
        string name = RequestParameters.Group(context);
        GroupView? group = await groups.FindAsync(name);
        if (group is null && await context.Create<QueueResource>().FindAsync(context, name) is { } queue)
        {
            (OpenTransaction[] open, string[] gaps) = queue.Queue.Figures?.Blocked > 0 ? await ListOpenAsync(context) : ([], []);
            Explanation found = QueueFindings.Of(queue, open);
            return found with { Evidence = [.. found.Evidence, .. gaps] };
        }
        group ??= await groups.GetAsync(name);
        Explanation explanation = await events.CompleteAsync(
            Findings.OfGroup(await CollectAsync(context, group)),
            SubjectKinds.Group,
            group.GroupId
        );
        return explanation.Events is [var latest, ..]
            ? explanation with
            {
                Evidence = [.. explanation.Evidence, $"Latest rebalance: {latest.Message}"],
            }
            : explanation;
    }

    private async Task<GroupFacts> CollectAsync(HttpContext context, GroupView group)
    {
        FetchOffsetsReply committed = await grains.GetGrain<IConsumerGroupGrain>(group.GroupId).FetchOffsets(null);
        RequestException.ThrowIfFailed(committed.Error, committed.Message);
        List<string> offline = [];
        foreach (
            IGrouping<string, TopicPartition> read in committed
                .Offsets.Select(offset => offset.Partition)
                .Union(group.Members.SelectMany(member => member.Assignment))
                .GroupBy(partition => partition.Topic)
                .Where(topic => context.AllowsTopic(AclOperation.Describe, topic.Key))
        )
        {
            HashSet<NodeId> alive = Alive;
            IReadOnlyList<PartitionAssignment> all = (await DescribeAsync(read.Key)).Topic?.Partitions ?? [];
            offline.AddRange(
                all.IntersectBy(read.Select(partition => partition.Partition), partition => partition.Partition)
                    .Select(partition => Findings.Offline(read.Key, partition, alive))
                    .OfType<string>()
            );
        }

        ConsumerLag[] lags =
            offline.Count > 0
                ? []
                :
                [
                    .. (await groups.ListLagsAsync(group, includesUncommitted: true)).Where(lag =>
                        context.AllowsTopic(AclOperation.Describe, lag.Partition.Topic)
                    ),
                ];
        var facts = new GroupFacts(group, lags, offline, await FindBlockingAsync(context, lags), committed.SinceCommitMs);
        return lags.Any(lag => lag.RecordCount > 0) ? WithFigures(context, facts, await FigureView.OfAsync(context)) : facts;
    }

    private static GroupFacts WithFigures(HttpContext context, GroupFacts facts, FigureView view)
    {
        GroupFigures? group = view.Snapshot.Groups.GetValueOrDefault(facts.Group.GroupId);
        GroupSummary? summary = group is null ? null : view.Summarize(group);
        return facts with
        {
            Stuck = group is null ? null : StuckRecordResource.Summarize(context, group).FirstOrDefault(),
            LagSeconds = summary is { UncommittedRecords: > 0, LagSeconds: 0 } ? null : summary?.LagSeconds,
            RecordsPerSecond = summary?.Topics.Sum(topic => view.Snapshot.Topics.GetValueOrDefault(topic)?.Rates.RecordsIn) ?? 0,
        };
    }

    // A group is blocked if it has reached the last stable offset. A transaction marker can be between the two.
    private async Task<OpenTransaction?> FindBlockingAsync(HttpContext context, ConsumerLag[] lags)
    {
        Dictionary<TopicPartition, ConsumerLag> behind = lags.Where(lag => lag.RecordCount > 0).ToDictionary(lag => lag.Partition);
        OpenTransaction[] open = behind.Count == 0 ? [] : (await ListOpenAsync(context)).Open;
        foreach (OpenTransaction oldest in open.DistinctBy(transaction => transaction.Partition))
        {
            if (behind.TryGetValue(oldest.Partition, out ConsumerLag? lag))
            {
                OffsetReply stable = await grains
                    .GetGrain<IPartitionGrain>(lag.Partition.ToString())
                    .FindOffset(OffsetTimestamps.Latest, IsolationLevel.ReadCommitted);
                if (
                    stable.Error == ErrorCode.None
                    && stable.Offset < lag.End
                    && stable.Offset - Offset.Max(lag.Committed, lag.Start) is 0 or 1
                )
                {
                    return oldest;
                }
            }
        }

        return null;
    }

    private Task<TopicReply> DescribeAsync(string topic) => topics.FindAsync(topic, grains.GetGrain<ITopicGrain>(topic).Describe);

    // The oldest first. An unavailable coordinator is a gap in the evidence, so that the outage itself can be explained.
    private async Task<(OpenTransaction[] Open, string[] Gaps)> ListOpenAsync(HttpContext context)
    {
        const string Gap = "A transaction coordinator is unavailable, so its open transactions are not considered.";
        try
        {
            ListTransactionsReply all = await grains.GetGrain<ITransactionCatalogueGrain>(0).List().WaitAsync(Timeout, time);
            ClockReading now = time.Read();
            OpenTransaction[] found =
            [
                .. all
                    .Transactions.Where(open => open.State == TransactionState.Ongoing)
                    .OrderBy(open => open.StartedMs)
                    .SelectMany(open =>
                        open.Partitions.Select(partition => new OpenTransaction(
                            Shown(open.TransactionalId),
                            partition,
                            Math.Max(0, now.AgeMs(open.StartedMs)),
                            open.TimeoutMs
                        ))
                    ),
            ];
            return (found, all.Error == ErrorCode.None ? [] : [Gap]);
        }
        catch (Exception failure) when (failure.IsUnavailable())
        {
            return ([], [Gap]);
        }

        string? Shown(string id) =>
            context.Features.Get<HttpCaller>()?.Allows(AclOperation.Describe, AclResourceType.TransactionalId, id) == false ? null : id;
    }
}
