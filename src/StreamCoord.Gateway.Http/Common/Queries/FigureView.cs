using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Api.Models;
using StreamCoord.Brokers;
using StreamCoord.Figures;
using StreamCoord.Schemas;
using StreamCoord.Security;
using StreamCoord.Shares;
using StreamCoord.Topics;

namespace StreamCoord.Gateway.Http;

/// <summary>The part of a snapshot that a caller may describe, as the API's models.</summary>
internal sealed class FigureView(HttpContext context, ClusterSnapshot snapshot, IBrokers brokers)
{
    private readonly HashSet<NodeId> _alive = [.. brokers.Alive.Select(broker => broker.NodeId), .. snapshot.Nodes.Keys];
    private readonly ISchemaRegistry? _registry = context.RequestServices.GetService<ISchemaRegistry>();

    public ClusterSnapshot Snapshot => snapshot;

    public IEnumerable<TopicFigures> Topics =>
        snapshot.Topics.Values.Where(topic => context.AllowsTopic(AclOperation.Describe, topic.Topic.Name));

    public IEnumerable<GroupFigures> Groups =>
        snapshot.Groups.Values.Where(group => context.AllowsGroup(AclOperation.Describe, group.Name));

    private ILookup<string, (string Name, long? Depth)> QueuesByTopic =>
        field ??= snapshot
            .Queues.SelectMany(queue => queue.Value.DepthByTopic, (queue, topic) => (Topic: topic.Key, Name: queue.Key, Depth: topic.Value))
            .ToLookup(each => each.Topic, each => (each.Name, each.Depth));

    public static async Task<FigureView> OfAsync(HttpContext context)
    {
        // Leaves the socket thread: a list can have many thousands of items.
        ClusterSnapshot snapshot = await context
            .RequestServices.GetRequiredService<IClusterFigures>()
            .ReadAsync()
            .ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        return new FigureView(context, snapshot, context.RequestServices.GetRequiredService<IBrokers>());
    }

    public static Rates RatesOf(Throughput rates) =>
        new(Math.Round(rates.RecordsIn, 3), Math.Round(rates.BytesIn, 1), Math.Round(rates.BytesOut, 1));

    /// <summary>Includes the schema registry's topic, which Kafka's API lists like any other so that it can be copied.</summary>
    public bool IsInternal(string topic) =>
        TopicName.IsInternal(topic) || (_registry is { Current.HasOwnRecords: true } && topic == _registry.Parser.Options.Topic);

    /// <summary>Null if the partition does not exist, or its leader has not reported it.</summary>
    public LogFigures? FindLog(TopicPartition partition) =>
        snapshot.Topics.GetValueOrDefault(partition.Topic)?.Logs.ElementAtOrDefault(partition.Partition);

    public bool IsAlive(NodeId node) => _alive.Contains(node);

    public bool IsOffline(PartitionAssignment partition) => !IsAlive(partition.Leader);

    public bool IsUnderReplicated(PartitionAssignment partition) =>
        !IsOffline(partition) && partition.InSyncReplicas.Count < partition.Replicas.Count - partition.Adding.Count;

    public IEnumerable<CommittedLag> LagsOf(GroupFigures group) =>
        group.Lags.Where(lag => context.AllowsTopic(AclOperation.Describe, lag.Partition.Topic));

    public IEnumerable<CommittedLag> UncommittedOf(GroupFigures group) =>
        group.Uncommitted.Where(lag => context.AllowsTopic(AclOperation.Describe, lag.Partition.Topic));

    /// <summary>The share groups that read a topic, with their unfinished records in it.</summary>
    public IEnumerable<(string Name, long? Depth)> QueuesOf(string topic) =>
        QueuesByTopic[topic].Where(queue => context.AllowsGroup(AclOperation.Describe, ShareIds.QueueOf(queue.Name) ?? queue.Name));

    public TopicSummary Summarize(TopicFigures figures)
    {
        TopicDescription topic = figures.Topic;
        CommittedLag[] lags = [.. snapshot.LagsByTopic[topic.Name].Where(lag => context.AllowsGroup(AclOperation.Describe, lag.Group))];
        CommittedLag[] uncommitted =
        [
            .. snapshot.UncommittedByTopic[topic.Name].Where(lag => context.AllowsGroup(AclOperation.Describe, lag.Group)),
        ];
        return new TopicSummary(
            topic.Name,
            IsInternal(topic.Name),
            topic.Partitions.Count,
            topic.ReplicationFactor,
            topic.Partitions.Count(IsUnderReplicated),
            topic.Partitions.Count(IsOffline),
            figures.Logs.Sum(log => log?.End - log?.Start ?? 0),
            figures.SizeBytes,
            RatesOf(figures.Rates),
            lags.Concat(uncommitted).DistinctBy(lag => lag.Group).Count(),
            LargestOf(lags),
            snapshot.AgeSeconds(lags.Min(lag => lag.OldestMs))
        )
        {
            UncommittedRecords = LargestOf([.. lags, .. uncommitted]) - LargestOf(lags),
            IsLagIncomplete = snapshot.AreGroupsIncomplete || lags.Concat(uncommitted).Any(lag => lag.Log is null),
            AreGroupsIncomplete = snapshot.AreGroupsIncomplete,
            Unmeasured = figures.Logs.Count(log => log is null),
            Queues = QueuesOf(topic.Name).Count(queue => ShareIds.QueueOf(queue.Name) is null),
        };

        static long LargestOf(CommittedLag[] all) =>
            all.GroupBy(lag => lag.Group, (_, ofGroup) => ofGroup.Sum(lag => lag.Records)).DefaultIfEmpty().Max();
    }

    public GroupSummary Summarize(GroupFigures group)
    {
        (CommittedLag[] lags, CommittedLag[] uncommitted) = ([.. LagsOf(group)], [.. UncommittedOf(group)]);
        return new GroupSummary(
            group.Name,
            group.State.ToString(),
            group.Members,
            [.. lags.Concat(uncommitted).Select(lag => lag.Partition.Topic).Distinct().Order(StringComparer.Ordinal)],
            lags.Sum(lag => lag.Records),
            snapshot.AgeSeconds(lags.Min(lag => lag.OldestMs))
        )
        {
            Type = group.Type.ToString(),
            UncommittedRecords = uncommitted.Sum(lag => lag.Records),
            IsLagIncomplete = lags.Concat(uncommitted).Any(lag => lag.Log is null),
        };
    }

    /// <summary>The brokers that run or have replicas. Disk space requires Describe on the cluster, as in Kafka.</summary>
    public IEnumerable<BrokerSummary> ListBrokers()
    {
        PartitionAssignment[] partitions = [.. Topics.SelectMany(topic => topic.Topic.Partitions)];
        foreach (NodeId node in _alive.Union(partitions.SelectMany(partition => partition.Replicas)).OrderBy(node => node.Value))
        {
            LiveBroker? broker = brokers.Find(node);
            NodeHealth? health = context.AllowsCluster(AclOperation.Describe) ? snapshot.Nodes.GetValueOrDefault(node) : null;
            PartitionAssignment[] held = Array.FindAll(partitions, partition => partition.Replicas.Contains(node));
            yield return new BrokerSummary(
                node.Value,
                IsAlive(node),
                brokers.Controller == node,
                broker is null ? null : $"{broker.Host}:{broker.Port}",
                broker?.Rack,
                IsAlive(node) ? held.Count(partition => partition.Leader == node) : 0,
                held.Length,
                held.Count(partition => !partition.InSyncReplicas.Contains(node)),
                health?.DiskFreeBytes,
                health?.DiskTotalBytes
            )
            {
                Version = health?.Version,
                IsSilent = IsAlive(node) && (snapshot.Silent.Contains(node) || !snapshot.Nodes.ContainsKey(node)),
            };
        }
    }
}
