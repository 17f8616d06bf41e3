using StreamCoord.Protocol.Kafka.Messages;

namespace StreamCoord.Simulator.Kafka;

/// <summary>The requests of a queue whose group, topic and only member have the same name.</summary>
internal static class QueueRequests
{
    public static Task ConfigureQueueAsync(this KafkaClient client, string name, string setting, string value) =>
        client.AskAsync<IncrementalAlterConfigsResponse>(
            Route.AnyBroker,
            Requests.Configure(Requests.GroupResource, name, setting, value),
            1,
            each => Requests.Retrying(each.Responses[0].ErrorCode)
        );

    /// <summary>Begins a share session, and returns the offsets of up to two jobs of partition 0.</summary>
    public static async Task<long[]> TakeJobsAsync(this KafkaClient client, string name, Guid topicId)
    {
        var fetch = new ShareFetchRequest
        {
            GroupId = name,
            MemberId = name,
            MaxWaitMs = 500,
            MinBytes = 1,
            MaxRecords = 2,
            BatchSize = 2,
            Topics = [new() { TopicId = topicId, Partitions = [new()] }],
        };
        (ShareFetchResponse fetched, _) = await client.AskAsync<ShareFetchResponse>(new Route.Leader(name, 0), fetch, 1, each =>
            Requests.Retrying(each.Responses is [{ Partitions: [var data] }] ? data.ErrorCode : each.ErrorCode, ErrorCode.UnknownTopicId)
        );
        return
        [
            .. fetched
                .Responses.SelectMany(topic => topic.Partitions[0].AcquiredRecords)
                .SelectMany(range => Enumerable.Sequence(range.FirstOffset, range.LastOffset, 1)),
        ];
    }
}
