using StreamCoord.Figures;
using StreamCoord.Grains.Topics;

namespace StreamCoord.Grains.Figures;

/// <summary>The current figures of all topics and groups, and their series. Thread-safe.</summary>
internal sealed class ClusterFigures(ClusterSurvey survey, TopicImages images, SeriesReader series, TimeProvider time) : IClusterFigures
{
    private readonly SharedSnapshot _snapshot = new(() => survey.TakeAsync(null), images, time);

    public Task<ClusterSnapshot> ReadAsync() => _snapshot.ReadAsync();

    public void Invalidate() => _snapshot.Invalidate();

    public async Task<FigureSeries> ReadSeriesAsync(TopicId? topic, string? group, bool isWeek)
    {
        ClusterSnapshot now = await ReadAsync();
        (Sample present, bool isPartial) = group is null ? OfLogs(now, topic) : OfGroup(now, group);
        FigureSeries all = await series.ReadAsync(present, isWeek);
        return isPartial ? all with { Points = [.. all.Points.SkipLast(1), all.Points[^1] with { IsPartial = true }] } : all;
    }

    /// <summary>Releases what no request has used lately.</summary>
    public void Trim()
    {
        series.Trim();
        _snapshot.Trim();
    }

    private static (Sample, bool IsPartial) OfLogs(ClusterSnapshot now, TopicId? topic)
    {
        TopicFigures[] topics =
        [
            .. now.Topics.Values.Where(each => topic is null ? !TopicName.IsInternal(each.Topic.Name) : each.Topic.TopicId == topic),
        ];
        return (
            new Sample(topic is { } id ? Sample.KeyOf(id) : Sample.ClusterKey, topics.Sum(each => each.SizeBytes)),
            topics.Any(each => each.Logs.Contains(null))
        );
    }

    private static (Sample, bool IsPartial) OfGroup(ClusterSnapshot now, string group)
    {
        IReadOnlyList<CommittedLag> lags = now.Groups.GetValueOrDefault(group)?.Positions ?? [];
        return now.Queues.TryGetValue(group, out QueueLevels? queue)
            ? (Sample.OfQueue(group, queue, before: null), queue.Depth is null)
            : (
                Sample.OfGroup(group, lags),
                lags.Any(lag => lag.Log is null) || (now.AreGroupsIncomplete && !now.Groups.ContainsKey(group))
            );
    }
}
