using Microsoft.Extensions.Logging;
using StreamCoord.Clocks;
using StreamCoord.Figures;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Coordinators;
using StreamCoord.Grains.Topics;
using StreamCoord.Groups;
using StreamCoord.Shares;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Figures;

/// <summary>Collects the reports of all nodes and joins them. Leaves out nodes that do not respond. Thread-safe.</summary>
internal sealed partial class ClusterSurvey(
    IGrainFactory grains,
    IClusterNodes nodes,
    TopicImages images,
    CoordinatorCoverage coverage,
    TimeProvider time,
    ILogger<ClusterSurvey> logger
)
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);

    public NodeId Self => nodes.Self;

    private NodeId[] Alive => [.. nodes.Running];

    /// <summary>Ends the sampling step on every node, and returns the topics that were used in it.</summary>
    public async Task<Dictionary<TopicId, Throughput>> EndStepAsync() => Sum((await AskAsync(Alive, node => node.EndStep())).Values);

    /// <summary>Surveys all groups and their topics, plus the given topics, or all topics for null.</summary>
    public async Task<(ClusterSnapshot Snapshot, bool IsComplete)> TakeAsync(IEnumerable<string>? only)
    {
        await images.Ready.WaitAsync(Patience, time);
        NodeId[] alive = Alive;
        Dictionary<NodeId, NodeReport> reports = await AskAsync(alive, node => node.Describe());
        string? gap = coverage.FindGap(
            CoordinatorTopics.ConsumerOffsets,
            reports.Values.Where(report => report.HasAllGroups).SelectMany(report => report.Partitions)
        );

        // During a leader change, two nodes may report the same group or log.
        GroupReport[] groups = [.. reports.Values.SelectMany(report => report.Groups).DistinctBy(group => group.Listing.GroupId)];
        Dictionary<string, QueueHead[]> queues = reports
            .Values.SelectMany(report => report.Queues)
            .DistinctBy(queue => queue.GroupId)
            .ToDictionary(queue => queue.GroupId, NameHeads);
        (TopicPartition Partition, Offset Offset)[] commits =
        [
            .. groups
                .SelectMany(group => group.UncommittedMs > 0 ? group.Offsets.Concat(StartsOf(group)) : group.Offsets)
                .Union(queues.Values.SelectMany(heads => heads.Select(each => each.Start))),
        ];
        IEnumerable<string> names = only?.Union(commits.Select(commit => commit.Partition.Topic))
            .Union(groups.SelectMany(group => group.Uncommitted ?? []).Select(partition => partition.Topic))
            ?? images.List().Union(CoordinatorTopics.All);
        Dictionary<string, TopicDescription> described = names
            .Select(images.Describe)
            .OfType<TopicDescription>()
            .ToDictionary(topic => topic.Name);
        TopicId[]? ids = only is null ? null : [.. described.Values.Select(topic => topic.TopicId)];
        LogPosition[] positions =
        [
            .. commits
                .Where(commit => described.ContainsKey(commit.Partition.Topic))
                .Select(commit => new LogPosition(described[commit.Partition.Topic].TopicId, commit.Partition.Partition, commit.Offset)),
        ];
        Dictionary<NodeId, LogReport> measured = await AskAsync([.. reports.Keys], node => node.Measure(ids, positions));

        Dictionary<string, TopicFigures> topics = JoinTopics(
            described,
            measured.Values,
            Sum(reports.Values.Select(report => report.Rates))
        );
        Dictionary<LogPosition, long> timestampsMs = measured
            .Values.SelectMany(report => report.TimestampsMs)
            .DistinctBy(pair => pair.Key)
            .ToDictionary();
        var snapshot = new ClusterSnapshot(
            time.Read().NowMs,
            topics,
            groups.ToDictionary(group => group.Listing.GroupId, group => JoinGroup(group, topics, timestampsMs)),
            reports.ToDictionary(report => report.Key, report => report.Value.Health)
        )
        {
            AreGroupsIncomplete = gap is not null,
            Silent = [.. nodes.Alive.Select(each => each.Node).Except(measured.Keys)],
            Queues = queues.ToDictionary(queue => queue.Key, queue => JoinQueue(queue.Key, queue.Value, topics, timestampsMs)),
        };
        return (snapshot, gap is null && measured.Count(pair => pair.Value.IsComplete && reports[pair.Key].HasAllGroups) == alive.Length);
    }

    private static Dictionary<TopicId, Throughput> Sum(IEnumerable<Dictionary<TopicId, Throughput>> byNode) =>
        byNode.SelectMany(rates => rates).GroupBy(pair => pair.Key, pair => pair.Value).ToDictionary(topic => topic.Key, Throughput.Sum);

    private static Dictionary<string, TopicFigures> JoinTopics(
        Dictionary<string, TopicDescription> topics,
        IEnumerable<LogReport> reports,
        Dictionary<TopicId, Throughput> rates
    )
    {
        Dictionary<TopicId, LogFigures?[]> logs = new(topics.Count);
        foreach (TopicDescription topic in topics.Values)
        {
            logs[topic.TopicId] = new LogFigures?[topic.Partitions.Count];
        }
        foreach (LogFigures log in reports.SelectMany(report => report.Logs))
        {
            if (logs.TryGetValue(log.TopicId, out LogFigures?[]? ofTopic) && log.Partition < ofTopic.Length)
            {
                ofTopic[log.Partition] = log;
            }
        }
        return topics.Values.ToDictionary(
            topic => topic.Name,
            topic => new TopicFigures(topic, logs[topic.TopicId], rates.GetValueOrDefault(topic.TopicId))
        );
    }

    private static GroupFigures JoinGroup(
        GroupReport group,
        Dictionary<string, TopicFigures> topics,
        Dictionary<LogPosition, long> timestampsMs
    ) =>
        new(group.Listing.GroupId, group.Listing.State, group.Members, JoinLags(group.Listing.GroupId, group.Offsets, topics, timestampsMs))
        {
            Uncommitted = JoinLags(group.Listing.GroupId, StartsOf(group), topics, group.UncommittedMs > 0 ? timestampsMs : []),
            UncommittedMs = group.UncommittedMs,
            Type = group.Listing.Type,
            NotReadyMs = group.NotReadyMs,
            Stuck = group.Stuck ?? [],
            Readings = group.Readings ?? [],
        };

    private static IEnumerable<(TopicPartition Partition, Offset Offset)> StartsOf(GroupReport group) =>
        (group.Uncommitted ?? []).Select(each => (each, Offset.Zero));

    private static QueueLevels JoinQueue(
        string groupId,
        QueueHead[] heads,
        Dictionary<string, TopicFigures> topics,
        Dictionary<LogPosition, long> timestampsMs
    )
    {
        return new(
            JoinLags(groupId, heads.Select(each => each.Start), topics, timestampsMs),
            DepthOf(heads),
            heads.Sum(each => each.Head.Completed),
            heads.Sum(each => each.Head.Retries),
            heads.Sum(each => each.Head.Failures)
        )
        {
            DepthByTopic = heads.GroupBy(each => each.Partition.Topic).ToDictionary(topic => topic.Key, topic => DepthOf([.. topic])),
        };

        long? DepthOf(QueueHead[] some)
        {
            List<CommittedLag> unread = JoinLags(groupId, some.Select(each => (each.Partition, new Offset(each.Head.End))), topics, []);
            return unread.Exists(lag => lag.Log is null)
                ? null
                : unread.Sum(lag => lag.Records) + some.Sum(each => (long)each.Head.Unfinished);
        }
    }

    private static List<CommittedLag> JoinLags(
        string groupId,
        IEnumerable<(TopicPartition, Offset)> offsets,
        Dictionary<string, TopicFigures> topics,
        Dictionary<LogPosition, long> timestampsMs
    )
    {
        List<CommittedLag> lags = [];
        foreach ((TopicPartition partition, Offset committed) in offsets)
        {
            if (committed >= Offset.Zero && topics.TryGetValue(partition.Topic, out TopicFigures? topic))
            {
                LogFigures? log = topic.Logs.ElementAtOrDefault(partition.Partition);
                var next = new LogPosition(topic.Topic.TopicId, partition.Partition, Offset.Max(committed, log?.Start ?? committed));
                long? oldestMs = timestampsMs.TryGetValue(next, out long found) ? found : null;
                lags.Add(new CommittedLag(groupId, partition, committed, log, oldestMs));
            }
        }
        return lags;
    }

    private QueueHead[] NameHeads(QueueReport queue) =>
        [
            .. from each in queue.Heads
            let topic = images.FindName(each.TopicId)
            where topic is not null
            select new QueueHead(new(topic, each.Partition), each.Head),
        ];

    private async Task<Dictionary<NodeId, T>> AskAsync<T>(NodeId[] asked, Func<INodeFiguresGrain, Task<T>> call)
    {
        Task<T>[] calls =
        [
            .. asked.Select(node => call(grains.GetGrain<INodeFiguresGrain>(NodeKey.Of(node, ""))).WaitAsync(Patience, time)),
        ];
        Dictionary<NodeId, T> replies = [];
        foreach ((NodeId node, Task<T> reply) in asked.Zip(calls))
        {
            try
            {
                replies[node] = await reply;
            }
#pragma warning disable CA1031 // No failure of one node may hide the others.
            catch (Exception failure)
#pragma warning restore CA1031
            {
                LogNoReport(logger, node, failure);
            }
        }
        return replies;
    }

    [LoggerMessage(7200, LogLevel.Debug, "Node {Node} did not report its figures.")]
    private static partial void LogNoReport(ILogger logger, NodeId node, Exception failure);

    private sealed record QueueHead(TopicPartition Partition, ShareHead Head)
    {
        public (TopicPartition, Offset) Start => (Partition, new Offset(Head.Start));
    }
}
