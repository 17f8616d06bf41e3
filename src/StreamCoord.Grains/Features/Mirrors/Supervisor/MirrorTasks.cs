using StreamCoord.Grains.Cluster;
using StreamCoord.Mirrors;
using StreamCoord.Protocol.Kafka.Client;

namespace StreamCoord.Grains.Mirrors;

/// <summary>Sends a mirror's orders to the tasks of all nodes, and keeps their last reports. Used on its grain's scheduler.</summary>
internal sealed class MirrorTasks(MirrorStore store, MirrorServices services)
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(3);

    // The calls that have not been collected. A slow node gets no second one, and its warnings are not lost.
    private readonly Dictionary<NodeId, Task<MirrorReport>> _calls = [];
    private Dictionary<TopicPartition, MirrorPartitionReport> _reports = [];

    /// <summary>The last known high watermarks of the source.</summary>
    public Dictionary<TopicPartition, Offset> SourceEnds { get; } = [];

    public bool HasProblems => _reports.Values.Any(report => report.Problem is not null);

    /// <summary>Returns the report for the present step of a partition's topic, or null.</summary>
    public MirrorPartitionReport? Find(TopicPartition partition) =>
        _reports.GetValueOrDefault(partition) is { } report
        && store.Topics.GetValueOrDefault(partition.Topic) is { } topic
        && (report.TopicId.Value, report.Step) == (topic.TopicId, topic.Step)
            ? report
            : null;

    public async Task<ILookup<string, MirrorWarning>> ExchangeAsync(MirrorSource? source, RemoteMetadata? metadata)
    {
        var orders = new MirrorOrders(
            source,
            store.Mirror.Settings.BytesPerSecond ?? 0,
            [.. store.Topics.Values.Select(topic => OrderOf(topic, metadata))],
            store.WrittenZxid
        );
        List<Task> sent = [];
        foreach (NodeId node in services.Nodes.Running.Except(_calls.Keys).ToArray())
        {
            sent.Add(_calls[node] = services.Grains.GetGrain<IMirrorTaskGrain>(NodeKey.Of(node, store.Name)).Follow(orders));
        }
        // The partitions of a node that fails show as having no leader.
        _ = await services.Attempts.TryAsync(() => Task.WhenAll(sent).WaitAsync(Patience, services.Time));
        List<MirrorReport> replies = [];
        foreach ((NodeId node, Task<MirrorReport> call) in _calls.Where(call => call.Value.IsCompleted).ToArray())
        {
            _calls.Remove(node);
            replies.AddRange(call.IsCompletedSuccessfully ? [await call] : []);
        }
        // Of two leaders, the deposed one cannot be ahead.
        _reports = replies
            .SelectMany(reply => reply.Partitions)
            .OrderByDescending(each => each.End)
            .DistinctBy(each => each.Partition)
            .ToDictionary(each => each.Partition);
        foreach (MirrorPartitionReport report in _reports.Values.Where(report => report.SourceEnd is not null))
        {
            SourceEnds[report.Partition] = Offset.Max(report.SourceEnd!.Value, SourceEnds.GetValueOrDefault(report.Partition));
        }
        return replies.SelectMany(reply => reply.Warnings).ToLookup(warning => warning.Partition.Topic);
    }

    /// <summary>Forgets the ends of a source's topic that was truncated or recreated.</summary>
    public void ForgetEnds(MirroredTopic topic) => topic.ListPartitions().ToList().ForEach(partition => SourceEnds.Remove(partition));

    private static MirrorTopicOrder OrderOf(MirroredTopic topic, RemoteMetadata? metadata)
    {
        RemoteTopic? source = metadata?.Topics.GetValueOrDefault(topic.Name);
        var leaders = new MirrorSourceLeader[topic.Partitions];
        foreach (RemotePartition partition in source?.Partitions.Take(leaders.Length) ?? [])
        {
            leaders[partition.Name.Partition] = new(partition.Leader, partition.LeaderEpoch);
        }
        return new(topic.Name, new TopicId(topic.TopicId), topic.SourceId, topic.Step, topic.CaughtUpMs, leaders);
    }
}
