using StreamCoord.Api.Models;
using static System.Net.Http.HttpMethod;

namespace StreamCoord.Api;

/// <summary>Topics and partitions. <see cref="V3Api"/> creates, changes and deletes them.</summary>
internal static class TopicApi
{
    public static PagedRoute<TopicSummary> List(string? withInternal = null) => new(Get, "/v1/topics", ("internal", withInternal));

    public static ApiRoute<Page<TopicDefinition>> Definitions() => new(Get, "/v1/topic-definitions");

    public static ApiRoute<CreatedTopic> Create() => new(Post, "/v1/topics");

    public static ApiRoute<TopicSummary> Describe(string topic) => new(Get, $"/v1/topics/{topic}");

    public static ApiRoute<TopicUsage> Usage(string topic) => new(Get, $"/v1/topics/{topic}/usage");

    public static ApiRoute<Explanation> Explain(string topic) => new(Get, $"/v1/explain/topics/{topic}");

    public static ApiRoute<RecordLoss> PreviewConfigs(string topic) => new(Post, $"/v1/topics/{topic}/configs:preview");

    public static ApiRoute<ReplicationProgress> Replicate(short factor) => new(Post, "/v1/topics:replicate", ("factor", factor));

    public static PagedRoute<PartitionSummary> Partitions(string topic) => new(Get, $"/v1/topics/{topic}/partitions");

    public static ApiRoute<PartitionOffset> FindOffset(string topic, int partition, string at) =>
        new(Get, $"/v1/topics/{topic}/partitions/{partition}/offset", QueryParameter.EvenIfEmpty("at", at));

    public static ApiRoute<VerificationResult> Verify(string topic, int partition) =>
        new(Get, $"/v1/topics/{topic}/partitions/{partition}/verification");

    public static ApiRoute<UncleanElectionResult> ElectUnclean(string topic, int partition, bool acceptLoss = false) =>
        new(Post, $"/v1/topics/{topic}/partitions/{partition}/unclean-election", ("accept_loss", acceptLoss));

    public static ApiRoute<Page<PartitionElection>> ElectAllUnclean(bool acceptLoss = false) =>
        new(Post, "/v1/unclean-elections", ("accept_loss", acceptLoss));
}
