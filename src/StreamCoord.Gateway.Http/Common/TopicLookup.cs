using System.Globalization;
using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Brokers;
using StreamCoord.Partitions;
using StreamCoord.Topics;

namespace StreamCoord.Gateway.Http;

/// <summary>Looks up topics and partitions. Fails the request if they are missing or unreachable.</summary>
internal static class TopicLookup
{
    /// <summary>Returns the topic's current description.</summary>
    public static async Task<TopicDescription> DescribeAsync(IGrainFactory grains, string topic) =>
        Unwrap(await grains.GetGrain<ITopicGrain>(topic).Describe());

    /// <summary>
    /// Describes the topic. Creates it with defaults if it is missing and both the configuration and the caller's permissions allow it.
    /// </summary>
    public static async Task<TopicDescription> DescribeOrCreateAsync(IGrainFactory grains, HttpContext context, string topic) =>
        Unwrap(await FindOrCreateAsync(grains, context, topic));

    /// <summary>
    /// Describes or auto-creates the topic, returning errors in the reply. Falls back to this silo's cached metadata while the topic grain
    /// is unreachable, so that producing does not depend on the grain's silo.
    /// </summary>
    public static Task<TopicReply> FindOrCreateAsync(IGrainFactory grains, HttpContext context, string topic)
    {
        ITopicGrain grain = grains.GetGrain<ITopicGrain>(topic);
        return context
            .RequestServices.GetRequiredService<HeardTopics>()
            .FindForWriteAsync(topic, context.MayCreate(topic) ? grain.DescribeOrCreate : grain.Describe);
    }

    /// <summary>Adds the configs that the topic inherits from the broker settings.</summary>
    public static TopicDescription Complete(this HttpContext context, TopicDescription topic)
    {
        IReadOnlyDictionary<string, string> configs = TopicName.IsInternal(topic.Name)
            ? topic.Configs
            : context.RequestServices.GetRequiredService<IBrokerSettings>().Current.Complete(topic.Configs);
        return ReferenceEquals(configs, topic.Configs) ? topic : topic with { Configs = configs };
    }

    /// <summary>Returns the reply's topic, or throws its error.</summary>
    public static TopicDescription Unwrap(TopicReply reply)
    {
        RequestException.ThrowIfFailed(reply.Error, reply.Message);
        return reply.Topic
            ?? throw new RequestException(GatewayErrors.Of(ErrorCode.UnknownTopicOrPartition, "The topic no longer exists."));
    }

    /// <summary>Returns the grain of a partition's leader, without checking that the partition exists.</summary>
    public static IPartitionGrain Leader(IGrainFactory grains, string topic, int partition) =>
        grains.GetGrain<IPartitionGrain>(new TopicPartition(topic, partition).ToString());

    /// <summary>All partitions of a topic, or only one, which must exist.</summary>
    public static IEnumerable<TopicPartition> Partitions(TopicDescription topic, int? only)
    {
        RequirePartition(topic, only ?? 0);
        return Enumerable.Range(only ?? 0, only is null ? topic.Partitions.Count : 1).Select(p => new TopicPartition(topic.Name, p));
    }

    /// <summary>Rejects a partition number that the topic does not have.</summary>
    public static void RequirePartition(TopicDescription topic, int partition)
    {
        if (partition < 0 || partition >= topic.Partitions.Count)
        {
            RequestException.Throw(
                GatewayErrors.PartitionNotFound(
                    string.Create(
                        CultureInfo.InvariantCulture,
                        $"Partition not found. Topic '{topic.Name}' has the partitions 0 to {topic.Partitions.Count - 1}, not {partition}."
                    )
                )
            );
        }
    }
}
