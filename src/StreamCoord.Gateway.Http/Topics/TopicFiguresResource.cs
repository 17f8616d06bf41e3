using StreamCoord.Api.Models;
using StreamCoord.Figures;
using StreamCoord.Topics;

namespace StreamCoord.Gateway.Http.Topics;

/// <summary>Topics and partitions with their current figures.</summary>
internal sealed class TopicFiguresResource(IGrainFactory grains)
{
    public static async Task<Page<TopicSummary>> ListAsync(HttpContext context)
    {
        var query = ListQuery.Of(context);
        bool hasInternal = RequestParameters.Choice(context, "internal", "false", "true") == "true";
        FigureView view = await FigureView.OfAsync(context);
        Page<TopicSummary> page = query.Summarize(
            view.Topics.Where(topic => hasInternal || !view.IsInternal(topic.Topic.Name)),
            topic => topic.Topic.Name,
            view.Summarize,
            ("name", topic => topic.Name),
            ("partitions", topic => topic.Partitions),
            ("records", topic => topic.Records),
            ("size_bytes", topic => topic.SizeBytes),
            ("records_in", topic => topic.Rates.RecordsIn),
            ("groups", topic => topic.Groups),
            ("lag_records", topic => topic.LagRecords + topic.UncommittedRecords),
            ("lag_seconds", topic => topic.LagSeconds)
        );
        return page with { Items = await Task.WhenAll(page.Items.Select(context.Create<TopicUsageResource>().AddTraitsAsync)) };
    }

    public async Task<TopicSummary> GetAsync(HttpContext context)
    {
        FigureView view = await FigureView.OfAsync(context);
        TopicFigures topic = await FindAsync(view.Snapshot, RequestParameters.Topic(context));
        return await context.Create<TopicUsageResource>().AddTraitsAsync(view.Summarize(topic));
    }

    public async Task<Page<PartitionSummary>> ListPartitionsAsync(HttpContext context)
    {
        FigureView view = await FigureView.OfAsync(context);
        TopicFigures topic = await FindAsync(view.Snapshot, RequestParameters.Topic(context));
        IEnumerable<PartitionSummary> partitions = topic.Topic.Partitions.Zip(topic.Logs, (partition, log) =>
            new PartitionSummary(
                partition.Partition,
                view.IsOffline(partition) ? null : partition.Leader.Value,
                [.. partition.Replicas.Select(node => node.Value)],
                [.. partition.InSyncReplicas.Select(node => node.Value)],
                log?.Start.Value,
                log?.End.Value,
                log?.SizeBytes
            )
            {
                LaggingMax = partition.LaggingMax,
            }
        );
        return ListQuery
            .Of(context)
            .Apply(partitions, row => $"{row.Partition}", ("partition", row => row.Partition), ("size_bytes", row => row.SizeBytes));
    }

    /// <summary>Also finds a topic that is newer than the snapshot.</summary>
    public async Task<TopicFigures> FindAsync(ClusterSnapshot snapshot, string name)
    {
        if (snapshot.Topics.TryGetValue(name, out TopicFigures? known))
        {
            return known;
        }
        TopicDescription topic = await TopicLookup.DescribeAsync(grains, name);
        return new TopicFigures(topic, new LogFigures?[topic.Partitions.Count], default);
    }
}
