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

    private static readonly ProblemKind Filling = Holding with { Effect = "At 100%, producers are refused." };
    private static readonly ProblemKind Full = new("queue-full", SubjectKinds.Queue, "Producers are refused.", IsCritical: true);

    private readonly Meter _meter = new("StreamCoord.Queues");
    private readonly QueueHolds _holds;
    private readonly ReplicaRegistry _replicas;
    private readonly TopicImages _topics;

    public HeldRecords(QueueHolds holds, ReplicaRegistry replicas, TopicImages topics)
    {
        (_holds, _replicas, _topics) = (holds, replicas, topics);
        _meter.CreateObservableGauge(
            "streamcoord.queue.retention_used",
            () =>
                List(holds.Known)
                    .Select(each => new Measurement<double>(each.Used, new("group", each.Queue.GroupId), new("topic", each.Topic))),
            description: "The share of share.retention.wait.max.bytes that the fullest partition uses."
        );
    }

    public IEnumerable<ClusterProblem> Problems
    {
        get
        {
            ClusterProblem[] full = [.. ListFull()];
            return full.Concat(ListFilling().ExceptBy(full.Select(Key), Key));

            static (string?, string?) Key(ClusterProblem problem) => (problem.Subject, problem.Topic);
        }
    }

    public void Dispose() => _meter.Dispose();

    private static string Inspect(string groupId) =>
        ShareIds.QueueOf(groupId) is { } queue ? ForeignText.Command("queues dead", queue) : ForeignText.Command("explain group", groupId);

    private IEnumerable<ClusterProblem> ListFull() =>
        from replica in _replicas.All
        let refusal = replica.Log.Maintenance.Refusal
        where refusal is not null && replica.IsLeading
        group refusal by (refusal.Reader, Topic: _topics.FindName(replica.TopicId)) into same
        let groupId = same.Key.Reader
        select Full.Of(ShareIds.QueueOf(groupId) ?? groupId, same.First().Message, Inspect(groupId)) with
        {
            Topic = same.Key.Topic,
        };

    private IEnumerable<ClusterProblem> ListFilling() =>
        from each in List(_holds.Known)
        where each.Used * 100 >= WarningPercent
        let groupId = each.Queue.GroupId
        let queue = ShareIds.QueueOf(groupId)
        let message = $"Retention in '{each.Topic}' waits for {(queue is null ? "unfinished jobs" : "dead letters")} of queue "
            + $"'{queue ?? groupId}', and has used {(int)(each.Used * 100)}% of {ShareConfigs.RetainedBytesMax}."
        select (each.Queue.Refusal is null ? Holding : Filling).Of(queue ?? groupId, message, Inspect(groupId)) with
        {
            Topic = each.Topic,
        };

    // The bytes are those of the group that is furthest behind.
    private IEnumerable<(QueueStarts Queue, string Topic, double Used)> List(IReadOnlyList<QueueStarts> known) =>
        from replica in _replicas.All
        where replica.Log.Maintenance.HeldSizeBytes > 0 && replica.IsLeading
        let topic = _topics.FindName(replica.TopicId)
        let last = known
            .Where(queue => queue.Starts.Topics is not null)
            .MinBy(queue => queue.Find(replica.TopicId, topic, replica.Partition)?.From.Value)
        where topic is not null && last?.Find(replica.TopicId, topic, replica.Partition) is not null
        group Math.Min(1, (double)replica.Log.Maintenance.HeldSizeBytes / last.BytesMax) by (last, topic) into used
        select (used.Key.last, used.Key.topic, used.Max());
}
