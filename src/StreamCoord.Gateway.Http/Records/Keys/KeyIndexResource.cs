using StreamCoord.Api.Models;
using StreamCoord.Partitions;
using StreamCoord.Topics;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>The state of a topic's key index. A partition whose leader does not respond is reported as unknown. Thread-safe.</summary>
internal sealed class KeyIndexResource(IGrainFactory grains, TimeProvider time)
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);
    private static readonly string[] WorstFirst = ["failed", "unknown", "building", "ready"];

    public async Task<KeyIndexSummary> GetAsync(HttpContext context)
    {
        TopicDescription topic = await TopicLookup.DescribeAsync(grains, RequestParameters.Topic(context));
        if (!TopicConfigs.HasKeyIndex(topic.Configs))
        {
            return new KeyIndexSummary("off", 0, 0, 0, []);
        }
        PartitionKeyIndex[] all = await TopicLookup.Partitions(topic, null).SelectAsync(DescribeAsync);
        return new KeyIndexSummary(
            WorstFirst.First(state => all.Any(each => each.State == state)),
            all.Sum(each => each.LagOffsets),
            all.Sum(each => each.Entries),
            all.Sum(each => each.SizeBytes),
            all
        );
    }

    private async Task<PartitionKeyIndex> DescribeAsync(TopicPartition partition)
    {
        try
        {
            KeyIndexDescription index = await grains
                .GetGrain<IPartitionKeysGrain>(partition.ToString())
                .DescribeKeys()
                .WaitAsync(Patience, time);
            string state = index switch
            {
                { Error: not ErrorCode.None } => "unknown",
                { Message: not null } => "failed",
                { LagOffsets: > 0 } => "building",
                _ => "ready",
            };
            return new(partition.Partition, state, index.LagOffsets, index.Entries, index.SizeBytes, index.Message);
        }
        catch (Exception failure) when (FailureTranslation.Expected(failure) is not null)
        {
            return new(partition.Partition, "unknown", 0, 0, 0, "Its leader did not respond.");
        }
    }
}
