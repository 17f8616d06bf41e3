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
        if (group is not null && now.Queues.TryGetValue(group, out QueueLevels? queue))
        {
            return await series.ReadAsync(Sample.OfQueue(group, queue, before: null), isWeek);
        }
        if (group is not null)
        {
            return await series.ReadAsync(Sample.OfGroup(group, now.Groups.GetValueOrDefault(group)?.Lags ?? []), isWeek);
        }
        long sizeBytes = now
            .Topics.Values.Where(each => topic is null ? !TopicName.IsInternal(each.Topic.Name) : each.Topic.TopicId == topic)
            .Sum(each => each.SizeBytes);
        return await series.ReadAsync(new Sample(topic is { } id ? Sample.KeyOf(id) : Sample.ClusterKey, sizeBytes), isWeek);
    }

    /// <summary>Releases what no request has used lately.</summary>
    public void Trim()
    {
        series.Trim();
        _snapshot.Trim();
    }
}
