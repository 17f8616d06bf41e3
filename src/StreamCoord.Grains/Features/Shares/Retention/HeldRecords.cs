using System.Diagnostics.Metrics;
using StreamCoord.Events;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Replicas;
using StreamCoord.Grains.Topics;
using StreamCoord.Problems;
using StreamCoord.Shares;

namespace StreamCoord.Grains.Shares;

/// <summary>Reports what retention keeps for queues in the partitions that this silo leads. Thread-safe.</summary>
internal sealed class HeldRecords : IProblemSource, IDisposable
{
    // A queue is reported from this share of its limit on.
    private const int WarningPercent = 10;

    private static readonly ProblemKind Holding = new("queue-holds-retention", SubjectKinds.Queue, "At 100%, the oldest are deleted.");

    private readonly Meter _meter = new("StreamCoord.Queues");
    private readonly QueueHolds _holds;
    private readonly ReplicaRegistry _replicas;
    private readonly TopicImages _topics;

    public HeldRecords(QueueHolds holds, ReplicaRegistry replicas, TopicImages topics)
    {
        (_holds, _replicas, _topics) = (holds, replicas, topics);
        _meter.CreateObservableGauge(
            "streamcoord.queue.retention_used",
            () => List().Select(each => new Measurement<double>(each.Used, new("group", each.GroupId), new("topic", each.Topic))),
            description: "The share of share.retention.wait.max.bytes that the fullest partition uses."
        );
    }

    public IEnumerable<ClusterProblem> Problems =>
        from each in List()
        where each.Used * 100 >= WarningPercent
        let queue = ShareIds.QueueOf(each.GroupId)
        let message = $"Retention in '{each.Topic}' waits for {(queue is null ? "unfinished jobs" : "dead letters")} of queue "
            + $"'{queue ?? each.GroupId}', and has used {(int)(each.Used * 100)}% of {ShareConfigs.RetainedBytesMax}."
        select Holding.Of(
            queue ?? each.GroupId,
            message,
            queue is null ? ForeignText.Command("explain group", each.GroupId) : ForeignText.Command("queues dead", queue)
        ) with
        {
            Topic = each.Topic,
        };

    public void Dispose() => _meter.Dispose();

    // The bytes are those of the group that is furthest behind.
    private IEnumerable<(string GroupId, string Topic, double Used)> List() =>
        from replica in _replicas.All
        where replica.Log.HeldSizeBytes > 0 && replica.IsLeading
        let topic = _topics.FindName(replica.TopicId)
        let last = _holds
            .Known.Where(queue => queue.Starts.Topics is not null)
            .MinBy(queue => queue.Find(replica.TopicId, topic, replica.Partition)?.From.Value)
        where topic is not null && last?.Find(replica.TopicId, topic, replica.Partition) is not null
        group Math.Min(1, (double)replica.Log.HeldSizeBytes / last.BytesMax) by (last.GroupId, topic) into used
        select (used.Key.GroupId, used.Key.topic, used.Max());
}
