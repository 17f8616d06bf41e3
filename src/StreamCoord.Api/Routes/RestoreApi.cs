using StreamCoord.Api.Models;
using static System.Net.Http.HttpMethod;

namespace StreamCoord.Api;

/// <summary>The restore of one topic into the running cluster.</summary>
internal static class RestoreApi
{
    public static ApiRoute<TopicRestoreStatus> Describe(string topic) => new(Get, $"/v1/topics/{topic}/restore");

    public static ApiRoute<TopicRestoreStatus> Begin(string topic) => new(Put, $"/v1/topics/{topic}/restore");

    public static ApiRoute Append(string topic, int partition, string topicId, long from) =>
        new(Post, $"/v1/topics/{topic}/restore/partitions/{partition}", ("topic_id", topicId), ("from", from));

    public static ApiRoute Finish(string topic, string topicId) => new(Post, $"/v1/topics/{topic}/restore:finish", ("topic_id", topicId));
}
