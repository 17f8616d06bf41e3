using System.Diagnostics.Metrics;
using StreamCoord.Clocks;
using StreamCoord.Shares;

namespace StreamCoord.Grains.Shares;

/// <summary>The metrics of the share groups that this silo coordinates, by group and topic, from the last survey. Thread-safe.</summary>
internal sealed class ShareMetrics : IDisposable
{
    private const long InterestMs = 10 * TimeSpan.MillisecondsPerMinute;

    private readonly Meter _meter = new("StreamCoord.Queues");
    private readonly TimeProvider _time;
    private readonly Counter<long> _deleted;
    private volatile Dictionary<string, IReadOnlyList<ShareProgress>> _groups = [];

    // When they were last collected. Volatile.
    private long _readMs;

    public ShareMetrics(TimeProvider time)
    {
        _time = time;
        _deleted = _meter.CreateCounter<long>("streamcoord.queue.deleted", "{record}", "Records that were deleted unfinished.");
        _meter.CreateObservableGauge(
            "streamcoord.queue.depth",
            () => Measure(all => all.Sum(each => each.Depth)),
            "{record}",
            "Unfinished records."
        );
        _meter.CreateObservableGauge(
            "streamcoord.queue.ready",
            () => Measure(all => all.Sum(each => each.Ready)),
            "{record}",
            "Records that more workers could take."
        );
        _meter.CreateObservableGauge(
            "streamcoord.queue.in_flight",
            () => Measure(all => all.Sum(each => each.InFlight)),
            "{record}",
            "Records that workers hold."
        );
        _meter.CreateObservableGauge(
            "streamcoord.queue.waiting",
            () => Measure(all => all.Sum(each => each.Waiting + each.Withheld)),
            "{record}",
            "Records that wait for their time or their key."
        );
        _meter.CreateObservableGauge(
            "streamcoord.queue.archiving",
            () => Measure(all => all.Sum(each => each.Archiving)),
            "{record}",
            "Records whose dead letter is not yet written."
        );
        _meter.CreateObservableGauge(
            "streamcoord.queue.oldest_age",
            () => Measure(all => all.Max(each => each.OldestAgeMs) / 1_000),
            "s",
            "Age of the oldest unfinished record."
        );
        _meter.CreateObservableCounter(
            "streamcoord.queue.completed",
            () => Measure(all => all.Sum(each => each.Completed)),
            "{record}",
            "Records that workers have completed."
        );
        _meter.CreateObservableCounter(
            "streamcoord.queue.dropped",
            () => Measure(all => all.Sum(each => each.Dropped)),
            "{record}",
            "Failed records that got no dead letter."
        );
        _meter.CreateObservableCounter(
            "streamcoord.queue.retries",
            () => Measure(all => all.Sum(each => each.Retries)),
            "{delivery}",
            "Failed deliveries that are tried again."
        );
        _meter.CreateObservableCounter(
            "streamcoord.queue.failures",
            () => Measure(all => all.Sum(each => each.Failures)),
            "{record}",
            "Records that became dead letters or were dropped."
        );
    }

    public bool AreRead => _time.Read().SteadyMs - Volatile.Read(ref _readMs) < InterestMs;

    public void Publish(Dictionary<string, IReadOnlyList<ShareProgress>> groups) => _groups = groups;

    /// <summary>Counted by the partition's leader. It reports 0 first, so that Prometheus sees the first increase.</summary>
    public void CountDeleted(string groupId, string topic, long count) => _deleted.Add(count, new("group", groupId), new("topic", topic));

    public void Dispose() => _meter.Dispose();

    // A topic with an unreachable partition is left out, because an autoscaler would take a partial sum for a shorter queue.
    private IEnumerable<Measurement<long>> Measure(Func<IEnumerable<ShareProgress>, long> figure)
    {
        Volatile.Write(ref _readMs, _time.Read().SteadyMs);
        return from queue in _groups
            from topic in queue.Value.GroupBy(each => each.Partition.Topic)
            where topic.All(each => each.Error == ErrorCode.None)
            select new Measurement<long>(figure(topic), new("group", queue.Key), new("topic", topic.Key));
    }
}
