using StreamCoord.Figures;

namespace StreamCoord.Grains.Figures;

/// <summary>Turns the stored samples of one subject into the points of the last hour or week. Not thread-safe.</summary>
internal sealed class SeriesWindow
{
    /// <summary>How early or late a sample can be.</summary>
    public const int SlackMs = 2_000;

    private const long HourMs = 3_600_000;
    private const long WeekMs = 7 * 24 * HourMs;

    // Samples by the end of their step.
    private readonly SortedList<long, Sample> _fine = [];
    private readonly SortedList<long, Sample> _coarse = [];

    // The first and last stored frame, of any subject.
    private long _firstMs = long.MaxValue;
    private long _lastMs;

    /// <summary>Applies a frame that has only this subject's sample, if any. Idempotent.</summary>
    public void Apply(SampleFrame frame, bool isCoarse, long nowMs)
    {
        _firstMs = Math.Min(_firstMs, frame.TimestampMs);
        _lastMs = isCoarse ? _lastMs : frame.TimestampMs;
        SortedList<long, Sample> samples = isCoarse ? _coarse : _fine;
        if (frame.Samples is [var sample])
        {
            samples[frame.TimestampMs] = sample;
        }

        // One sample before the window remains, for its level.
        while (samples.Count > 1 && samples.Keys[1] < nowMs - (isCoarse ? WeekMs : HourMs) - SampleFrame.CoarseStepMs)
        {
            samples.RemoveAt(0);
        }
    }

    /// <summary>Returns the points since the first stored frame. The last one has the level of <paramref name="present"/>.</summary>
    public FigureSeries Draw(Sample present, bool isWeek, long nowMs)
    {
        // A step without a frame counts as idle only once its frame is overdue.
        long sampledMs = SampleFrame.EndOfStep(nowMs - SlackMs, SampleFrame.FineStepMs) - (2 * SampleFrame.FineStepMs);
        sampledMs = _lastMs <= nowMs + SlackMs ? Math.Max(sampledMs, _lastMs) : sampledMs;
        int stepMs = isWeek ? SampleFrame.CoarseStepMs : SampleFrame.FineStepMs;
        long lastMs = SampleFrame.EndOfStep(sampledMs, stepMs);
        long firstMs = SampleFrame.EndOfStep(Math.Clamp(_firstMs, lastMs - (isWeek ? WeekMs : HourMs) + stepMs, lastMs), stepMs);
        var samples = new Queue<KeyValuePair<long, Sample>>(Select(isWeek).OrderBy(pair => pair.Key));
        List<FigurePoint> points = [];
        Sample sum = default;
        for (long endMs = firstMs; endMs <= lastMs; endMs += stepMs)
        {
            for (sum = sum.Idle; samples.TryPeek(out KeyValuePair<long, Sample> next) && next.Key <= endMs; samples.Dequeue())
            {
                sum = next.Key > endMs - stepMs ? sum.Then(next.Value) : next.Value.Idle;
            }
            points.Add(endMs < lastMs ? PointOf(sum, endMs - stepMs, endMs) : PointOf(sum.Then(present), endMs - stepMs, sampledMs));
        }
        return new FigureSeries(stepMs, points);
    }

    private static FigurePoint PointOf(Sample sum, long startMs, long endMs)
    {
        double seconds = (endMs - startMs) / 1_000.0;
        var rates = new Throughput(sum.RecordsIn / seconds, sum.BytesIn / seconds, sum.BytesOut / seconds);
        // A record that arrives during a survey leaves a timestamp without a lag, and no later sample clears that.
        return new FigurePoint(endMs, rates, sum.Level, sum.OldestMs == 0 || sum.Level == 0 ? 0 : Math.Max(0, endMs - sum.OldestMs) / 1_000)
        {
            IsAgeUnknown = sum.IsOfGroup && sum is { Level: > 0, OldestMs: 0 },
        };
    }

    // Coarse samples repeat the traffic of fine ones, which must count once.
    private IEnumerable<KeyValuePair<long, Sample>> Select(bool isWeek) =>
        isWeek
            ? _coarse.Concat(_fine.Where(pair => !_coarse.ContainsKey(SampleFrame.EndOfStep(pair.Key, SampleFrame.CoarseStepMs))))
            : _coarse.Select(pair => KeyValuePair.Create(pair.Key, pair.Value.Idle)).Concat(_fine);
}
