using StreamCoord.Figures;

namespace StreamCoord.Grains.Figures;

/// <summary>Decides which frames to write. Its state follows from the stored frames, so any node can take over. Not thread-safe.</summary>
internal sealed class SampleLedger
{
    // How often a coarse frame repeats all levels, so that retention does not remove those that never change.
    private const long RepeatMs = 6 * 3_600_000;

    // The latest levels by key, except zeros.
    private readonly Dictionary<long, Sample> _levels = [];

    // The sums of the fine frames that no coarse frame covers yet, by the end of their coarse step.
    private readonly SortedDictionary<long, Dictionary<long, Sample>> _pending = [];
    private readonly HashSet<long> _coarseStepsMs = [];
    private long _lastCoarseMs;

    /// <summary>Applies a stored frame. When catching up, apply the coarse ones first.</summary>
    public void Apply(SampleFrame frame, bool isCoarse)
    {
        long endMs = SampleFrame.EndOfStep(frame.TimestampMs, SampleFrame.CoarseStepMs);
        if (isCoarse)
        {
            _lastCoarseMs = endMs;
            _coarseStepsMs.RemoveWhere(stepMs => stepMs < endMs - (2 * (long)SampleStore.Retention.TotalMilliseconds));
            _coarseStepsMs.Add(endMs);
            _pending.Remove(endMs);
        }
        else if (!_coarseStepsMs.Contains(endMs))
        {
            _pending.TryAdd(endMs, []);
        }
        Dictionary<long, Sample>? sums = _pending.GetValueOrDefault(endMs);
        foreach (Sample sample in frame.Samples)
        {
            sums?[sample.Key] = sums.GetValueOrDefault(sample.Key).Then(sample);
            _levels[sample.Key] = sample.Idle;
            if (sample.Level == 0)
            {
                _levels.Remove(sample.Key);
            }
        }
    }

    /// <summary>The coarse frame to write before the fine frame of a time, if one is due.</summary>
    public SampleFrame? FindCoarse(long timestampMs)
    {
        if (_pending.FirstOrDefault() is not (var endMs, { } sums) || endMs >= timestampMs)
        {
            return null;
        }
        IEnumerable<Sample> repeated = endMs / RepeatMs == _lastCoarseMs / RepeatMs ? [] : _levels.Values;
        return new SampleFrame(endMs, [.. sums.Values.UnionBy(repeated, sample => sample.Key)]);
    }

    /// <summary>Returns the samples that differ from an idle step.</summary>
    /// <param name="topics">The topics that were used. A size of null is unknown.</param>
    /// <param name="groups">The groups whose lag is known.</param>
    /// <param name="hasAllGroups">True if the other groups no longer exist.</param>
    public Sample[] FindChanges(
        IReadOnlyList<(long Key, long? SizeBytes, Throughput Rates)> topics,
        IEnumerable<Sample> groups,
        bool hasAllGroups
    )
    {
        Sample[] ofTopics = [.. topics.Select(topic => Sample.OfLogs(topic.Key, topic.SizeBytes ?? Last(topic.Key).Level, topic.Rates))];
        long sizeBytes =
            _levels.Values.Where(last => last.IsOfTopic).Sum(last => last.Level)
            + ofTopics.Sum(topic => topic.Level - Last(topic.Key).Level);
        IEnumerable<Sample> cleared = _levels.Values.Where(last => hasAllGroups && last.IsOfGroup).Select(last => new Sample(last.Key, 0));
        return
        [
            .. ofTopics
                .Append(Sample.OfLogs(Sample.ClusterKey, sizeBytes, Throughput.Sum(topics.Select(topic => topic.Rates))))
                .Concat(groups.UnionBy(cleared, sample => sample.Key))
                .Where(sample => sample != Last(sample.Key)),
        ];
    }

    private Sample Last(long key) => _levels.GetValueOrDefault(key, new Sample(key, 0));
}
