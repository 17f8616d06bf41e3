using System.Globalization;
using StreamCoord.Api;
using StreamCoord.Topics;

namespace StreamCoord.Gateway.Http.V2;

/// <summary>Looks up topics and partitions, failing the request with v2 error codes if they are missing.</summary>
internal static class V2Topics
{
    /// <summary>Returns the topic in the path. An invalid name is reported as not found.</summary>
    public static string NameOf(HttpContext context)
    {
        string name = RequestParameters.Route(context, "topic");
        return TopicName.Check(name) is null ? name : throw new RequestException(V2Errors.TopicNotFound(name));
    }

    /// <summary>Returns the topic's current description.</summary>
    public static async Task<TopicDescription> DescribeAsync(IGrainFactory grains, string name) =>
        Unwrap(name, await grains.GetGrain<ITopicGrain>(name).Describe());

    /// <summary>
    /// Describes the topic. Creates it with defaults if it is missing and both the configuration and the caller's permissions allow it.
    /// </summary>
    public static async Task<TopicDescription> DescribeOrCreateAsync(IGrainFactory grains, HttpContext context, string name) =>
        Unwrap(name, await TopicLookup.FindOrCreateAsync(grains, context, name));

    /// <summary>Returns the partition in the path, or throws if it does not exist.</summary>
    public static PartitionAssignment PartitionOf(HttpContext context, TopicDescription topic)
    {
        string text = RequestParameters.Route(context, "partition");
        return int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out int partition) && partition < topic.Partitions.Count
            ? topic.Partitions[partition]
            : throw new RequestException(
                GatewayErrors.PartitionNotFound(
                    $"Partition {text} not found: topic '{topic.Name}' has {Counted.Of(topic.Partitions.Count, "partition")}."
                )
            );
    }

    private static TopicDescription Unwrap(string name, TopicReply reply)
    {
        if (reply.Error is not (ErrorCode.None or ErrorCode.UnknownTopicOrPartition))
        {
            RequestException.Throw(V2Errors.Of(reply.Error, reply.Message));
        }
        return reply.Topic ?? throw new RequestException(V2Errors.TopicNotFound(name));
    }
}
