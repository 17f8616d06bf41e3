using StreamCoord.Groups;
using Request = StreamCoord.Protocol.Kafka.Messages.StreamsGroupHeartbeatRequest;
using Response = StreamCoord.Protocol.Kafka.Messages.StreamsGroupHeartbeatResponse;

namespace StreamCoord.Gateway.Kafka.Handlers;

/// <summary>Translates StreamsGroupHeartbeat to and from the messages of the group's grain. Pure.</summary>
internal static class StreamsHeartbeats
{
    /// <summary>Returns an error message if the request cannot be translated. Kafka 4.3 lacks the same features.</summary>
    public static string? Check(Request request) =>
        request switch
        {
            _ when string.IsNullOrWhiteSpace(request.GroupId) => "The group id must not be empty.",
            { Topology: { } topology } when topology.Subtopologies.Any(part => part.SourceTopicRegex.Count > 0) =>
                "Streams groups cannot read topics by a pattern. Name the topics, or use group.protocol=classic.",
            { WarmupTasks.Count: > 0 } or { TaskOffsets: not null } or { TaskEndOffsets: not null } =>
                "Streams groups have no warm-up tasks, and take no task offsets.",
            _ when (request.ActiveTasks is null) != (request.StandbyTasks is null)
                    || (request.ActiveTasks is null) != (request.WarmupTasks is null) =>
                "A member must send all three lists of tasks, or none.",
            _ => null,
        };

    public static StreamsHeartbeatRequest Read(Request request, string clientId, string clientHost) =>
        new(request.MemberId, new GroupEpoch(request.MemberEpoch))
        {
            Topology = request.Topology is { } topology
                ? new StreamsTopology(topology.Epoch, [.. topology.Subtopologies.Select(Read)])
                : null,
            Member = request.Topology is null
                ? null
                : new StreamsMember(request.ProcessId ?? request.MemberId, request.RebalanceTimeoutMs, request.Topology.Epoch)
                {
                    ClientId = clientId,
                    ClientHost = clientHost,
                    RackId = request.RackId,
                    Endpoint = request.UserEndpoint is { } endpoint ? new StreamsEndpoint(endpoint.Host, endpoint.Port) : null,
                    Tags = Read(request.ClientTags ?? []),
                },
            Owned = request is { ActiveTasks: { } active, StandbyTasks: { } standby }
                ? Read(active, isStandby: false).Concat(Read(standby, isStandby: true)).ToArray()
                : null,
            EndpointEpoch = request.EndpointInformationEpoch,
            RequestsShutdown = request.ShutdownApplication,
            InstanceId = request.InstanceId,
        };

    public static Response Write(string memberId, StreamsHeartbeatReply reply) =>
        new()
        {
            ErrorCode = (short)reply.Error,
            ErrorMessage = reply.Message,
            MemberId = reply.Error == ErrorCode.None ? memberId : "",
            MemberEpoch = reply.Epoch.Value,
            HeartbeatIntervalMs = reply.HeartbeatIntervalMs,
            Status =
            [
                .. reply.Statuses.Select(each => new Response.StatusData { StatusCode = (sbyte)each.Code, StatusDetail = each.Detail }),
            ],
            ActiveTasks = Write(reply.Tasks?.Where(task => !task.IsStandby)),
            StandbyTasks = Write(reply.Tasks?.Where(task => task.IsStandby)),
            WarmupTasks = reply.Tasks is null ? null : [],
            EndpointInformationEpoch = reply.EndpointEpoch,
            PartitionsByUserEndpoint = reply.Endpoints?.Select(Write).ToArray(),
        };

    private static Subtopology Read(Request.Subtopology part) =>
        new(
            part.SubtopologyId,
            part.SourceTopics.ToArray(),
            part.RepartitionSourceTopics.Select(Read).ToArray(),
            part.RepartitionSinkTopics.ToArray(),
            part.StateChangelogTopics.Select(Read).ToArray(),
            part.CopartitionGroups.Select(group => new CopartitionGroup(
                    group.SourceTopics.ToArray(),
                    group.RepartitionSourceTopics.ToArray()
                ))
                .ToArray()
        );

    private static StreamsTopic Read(Request.TopicInfo topic) =>
        new(topic.Name, topic.Partitions, topic.ReplicationFactor, Read(topic.TopicConfigs));

    private static KeyValuePair<string, string>[] Read(IEnumerable<Request.KeyValue> pairs) =>
        [.. pairs.Select(pair => KeyValuePair.Create(pair.Key, pair.Value))];

    private static IEnumerable<StreamsTask> Read(IEnumerable<Request.TaskIds> tasks, bool isStandby) =>
        tasks.SelectMany(part => part.Partitions, (part, partition) => new StreamsTask(part.SubtopologyId, partition, isStandby));

    private static Response.TaskIds[]? Write(IEnumerable<StreamsTask>? tasks) =>
        tasks
            ?.GroupBy(task => task.Subtopology, task => task.Partition)
            .Select(part => new Response.TaskIds { SubtopologyId = part.Key, Partitions = [.. part] })
            .ToArray();

    private static Response.EndpointToPartitions Write(EndpointPartitions each) =>
        new()
        {
            UserEndpoint = new() { Host = each.Endpoint.Host, Port = each.Endpoint.Port },
            ActivePartitions = Write(each.Active),
            StandbyPartitions = Write(each.Standby),
        };

    private static Response.TopicPartition[] Write(IEnumerable<TopicPartition> partitions) =>
        [
            .. partitions
                .GroupBy(partition => partition.Topic, partition => partition.Partition)
                .Select(topic => new Response.TopicPartition { Topic = topic.Key, Partitions = [.. topic] }),
        ];
}
