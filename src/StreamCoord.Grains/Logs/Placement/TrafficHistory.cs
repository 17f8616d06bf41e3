namespace StreamCoord.Grains.Placement;

/// <summary>Averages each partition's traffic, so that only a lasting difference moves replicas. Pure; not thread-safe.</summary>
/// <param name="windowMs">The age at which a sample has lost about two thirds of its weight.</param>
internal sealed class TrafficHistory(long windowMs)
{
    private Dictionary<(TopicId, int), (TrafficCount Last, Traffic Average)> _partitions = [];
    private (long FirstMs, long LastMs)? _samples;

    /// <summary>Adds a reading of all partitions. Those that it lacks are forgotten.</summary>
    public void Add(long nowMs, IEnumerable<TrafficCount> counts)
    {
        (long firstMs, long lastMs) = _samples is { } samples && nowMs - samples.LastMs <= 2 * windowMs ? samples : (nowMs, nowMs);
        double elapsedMs = nowMs - lastMs;
        // A plain mean at first, so that the first sample weighs no more than later ones.
        double weight = Math.Min(1, elapsedMs / Math.Clamp(nowMs - firstMs, 1, windowMs));
        Dictionary<(TopicId, int), (TrafficCount, Traffic)> next = new(_partitions.Count);
        foreach (TrafficCount count in counts)
        {
            bool isKnown = _partitions.TryGetValue((count.TopicId, count.Partition), out (TrafficCount Last, Traffic Average) known);
            (TrafficCount last, Traffic average) = known;
            // Another leader, or a restarted one, counts from another origin. The average then carries over.
            if (isKnown && elapsedMs > 0 && last.Leader == count.Leader && count.BytesIn >= last.BytesIn && count.BytesOut >= last.BytesOut)
            {
                average = new Traffic(Blend(average.In, count.BytesIn - last.BytesIn), Blend(average.Out, count.BytesOut - last.BytesOut));
            }
            next[(count.TopicId, count.Partition)] = (count, average);
        }
        (_partitions, _samples) = (next, (firstMs, nowMs));

        double Blend(double average, long bytes) => double.Lerp(average, bytes * 1_000.0 / elapsedMs, weight);
    }

    /// <summary>The average; zero until the readings span a whole window.</summary>
    public Traffic Of(TopicId topicId, int partition) =>
        _samples?.LastMs - _samples?.FirstMs >= windowMs ? _partitions.GetValueOrDefault((topicId, partition)).Average : default;
}

/// <summary>The bytes that a node has received and served for a partition since it started.</summary>
internal readonly record struct TrafficCount(TopicId TopicId, int Partition, NodeId Leader, long BytesIn, long BytesOut);
