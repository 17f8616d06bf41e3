using StreamCoord.Api.Models;
using StreamCoord.Partitions;
using StreamCoord.Security;
using StreamCoord.Topics;

namespace StreamCoord.Gateway.Http.V2;

/// <summary>Handles the v2 routes under /topics, including partitions and their offsets. Thread-safe.</summary>
internal sealed class V2TopicResource(IGrainFactory grains, PartitionReads reads)
{
    public async Task ListAsync(HttpContext context)
    {
        TopicDescription[] topics =
        [
            .. (await TopicCatalogue.ListAsync(grains)).Where(topic => context.AllowsTopic(AclOperation.Describe, topic.Name)),
        ];
        await V2Json.AnswerAsync<IReadOnlyList<string>>(context, [.. topics.Select(topic => topic.Name)]);
    }

    public async Task GetAsync(HttpContext context)
    {
        TopicDescription topic = await DescribeAsync(context);
        IReadOnlyDictionary<string, string> set = context.Complete(topic).Configs;
        var configs = TopicConfigs.All.ToDictionary(config => config.Name, config => TopicConfigs.Value(set, config.Name));
        await V2Json.AnswerAsync(context, new V2Topic(topic.Name, configs, [.. topic.Partitions.Select(ModelOf)]));
    }

    public async Task ListPartitionsAsync(HttpContext context)
    {
        TopicDescription topic = await DescribeAsync(context);
        await V2Json.AnswerAsync<IReadOnlyList<V2Partition>>(context, [.. topic.Partitions.Select(ModelOf)]);
    }

    public async Task GetPartitionAsync(HttpContext context)
    {
        PartitionAssignment partition = V2Topics.PartitionOf(context, await DescribeAsync(context));
        await V2Json.AnswerAsync(context, ModelOf(partition));
    }

    public async Task GetOffsetsAsync(HttpContext context)
    {
        TopicDescription topic = await DescribeAsync(context);
        var wanted = new TopicPartition(topic.Name, V2Topics.PartitionOf(context, topic).Partition);
        Offset beginning = await reads.RequireOffsetAsync(wanted, OffsetTimestamps.Earliest, context.RequestAborted);
        Offset end = await reads.RequireOffsetAsync(wanted, OffsetTimestamps.Latest, context.RequestAborted);
        await V2Json.AnswerAsync(context, new V2OffsetRange(beginning.Value, end.Value));
    }

    private Task<TopicDescription> DescribeAsync(HttpContext context) => V2Topics.DescribeAsync(grains, V2Topics.NameOf(context));

    private static V2Partition ModelOf(PartitionAssignment partition) =>
        new(
            partition.Partition,
            partition.Leader.Value,
            [
                .. partition.Replicas.Select(node => new V2Replica(
                    node.Value,
                    node == partition.Leader,
                    partition.InSyncReplicas.Contains(node)
                )),
            ]
        );
}
