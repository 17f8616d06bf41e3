using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.TestSupport;

namespace StreamCoord.Gateway.Kafka.Tests.Client;

/// <summary>The requests of a simulated Kafka Streams application.</summary>
internal static class StreamsRequests
{
    /// <summary>Joins an application that reads a topic, repartitions it and counts.</summary>
    public static StreamsGroupHeartbeatRequest Join(string group, string source, string member = "m") =>
        new()
        {
            GroupId = group,
            MemberId = member,
            RebalanceTimeoutMs = 300_000,
            EndpointInformationEpoch = -1,
            ProcessId = $"process-{member}",
            UserEndpoint = new() { Host = member, Port = 50_000 },
            ActiveTasks = [],
            StandbyTasks = [],
            WarmupTasks = [],
            Topology = new()
            {
                Subtopologies =
                [
                    new()
                    {
                        SubtopologyId = "1",
                        RepartitionSourceTopics = [new() { Name = $"{group}-words-repartition", ReplicationFactor = -1 }],
                        StateChangelogTopics =
                        [
                            new()
                            {
                                Name = $"{group}-counts-changelog",
                                TopicConfigs = [new() { Key = "cleanup.policy", Value = "compact" }],
                            },
                        ],
                    },
                    new()
                    {
                        SubtopologyId = "0",
                        SourceTopics = [source],
                        RepartitionSinkTopics = [$"{group}-words-repartition"],
                    },
                ],
            },
        };

    public static StreamsGroupHeartbeatRequest Beat(string group, int epoch, string member = "m") =>
        new()
        {
            GroupId = group,
            MemberId = member,
            MemberEpoch = epoch,
        };

    public static Task<StreamsGroupHeartbeatResponse> SendStreamsAsync(this KafkaClient client, StreamsGroupHeartbeatRequest request) =>
        client.AskAsync<StreamsGroupHeartbeatRequest, StreamsGroupHeartbeatResponse>(request, 0);

    /// <summary>Joins as the first member, and returns the response that has the tasks.</summary>
    public static async Task<StreamsGroupHeartbeatResponse> StartStreamsAsync(this KafkaClient client, string group, string source)
    {
        var noDelay = new IncrementalAlterConfigsRequest
        {
            Resources =
            [
                new()
                {
                    ResourceType = 32,
                    ResourceName = group,
                    Configs = [new() { Name = "streams.initial.rebalance.delay.ms", Value = "0" }],
                },
            ],
        };
        Assert.Equal(
            0,
            (await client.AskAsync<IncrementalAlterConfigsRequest, IncrementalAlterConfigsResponse>(noDelay, 1)).Responses[0].ErrorCode
        );
        StreamsGroupHeartbeatResponse last = await client.SendStreamsAsync(Join(group, source));
        return await Poll.ForAsync(
            async () => last = await client.SendStreamsAsync(Beat(group, last.MemberEpoch)),
            answer => answer.ActiveTasks is [_, ..]
        );
    }
}
