using StreamCoord.Brokers;
using StreamCoord.Gateway.Kafka.Clients;
using StreamCoord.Gateway.Kafka.Dispatch;
using StreamCoord.Groups;
using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.Security;
using StreamCoord.Topics;
using TopicAnswer = StreamCoord.Protocol.Kafka.Messages.CreateTopicsResponse.CreatableTopicResult;
using WantedTopic = StreamCoord.Protocol.Kafka.Messages.CreateTopicsRequest.CreatableTopic;

namespace StreamCoord.Gateway.Kafka.Handlers;

/// <summary>Creates topics.</summary>
internal sealed class CreateTopicsHandler(IGrainFactory grains, TopicChanges changes, IBrokerSettings settings)
    : ApiHandler<CreateTopicsRequest, CreateTopicsResponse>
{
    private const short FirstStrictVersion = 6;

    /// <inheritdoc/>
    protected override async Task<CreateTopicsResponse> HandleAsync(CreateTopicsRequest request, KafkaRequestContext context)
    {
        HashSet<string> twice = Repeats.In(request.Topics.Select(topic => topic.Name));
        return new CreateTopicsResponse
        {
            Topics = await Task.WhenAll(
                request
                    .Topics.DistinctBy(topic => topic.Name)
                    .Select(topic =>
                        twice.Contains(topic.Name)
                            ? Task.FromResult(Refuse(topic.Name, ErrorCode.InvalidRequest, "The request names the topic more than once."))
                            : CreateAsync(topic, request, context)
                    )
            ),
        };
    }

    private async Task<TopicAnswer> CreateAsync(WantedTopic wanted, CreateTopicsRequest request, KafkaRequestContext context)
    {
        if (!context.Access.Quiet.AllowsCluster(AclOperation.Create) && !context.Access.AllowsTopic(AclOperation.Create, wanted.Name))
        {
            return Refuse(wanted.Name, ErrorCode.TopicAuthorizationFailed, Access.Refusal(AclOperation.Create));
        }
        // Scripts for Kafka create these in advance. The other internal names are refused, since a client would mean a topic of its own.
        if (wanted.Name is CoordinatorTopics.ConsumerOffsets or CoordinatorTopics.TransactionState)
        {
            return Refuse(wanted.Name, ErrorCode.TopicAlreadyExists, $"Topic '{wanted.Name}' already exists.");
        }
        if ((TopicName.Check(wanted.Name) ?? CheckInternal(wanted.Name)) is { } illegal)
        {
            return Refuse(wanted.Name, ErrorCode.InvalidTopicException, illegal);
        }
        TopicAnswer answer = await CreateCheckedAsync(wanted, request.ValidateOnly, request.TimeoutMs, context);
        // An application that ensures its topics at startup expects this error, whatever else it asks for.
        return IsInvalid((ErrorCode)answer.ErrorCode) && (await TopicLookup.FindAsync(grains, wanted.Name)).Topic is not null
            ? Refuse(wanted.Name, ErrorCode.TopicAlreadyExists, $"Topic '{wanted.Name}' already exists.")
            : answer;
    }

    private static bool IsInvalid(ErrorCode error) =>
        error
            is ErrorCode.InvalidRequest
                or ErrorCode.InvalidConfig
                or ErrorCode.InvalidPartitions
                or ErrorCode.InvalidReplicationFactor
                or ErrorCode.InvalidReplicaAssignment;

    private async Task<TopicAnswer> CreateCheckedAsync(WantedTopic wanted, bool validateOnly, int timeoutMs, KafkaRequestContext context)
    {
        if (CheckAssignments(wanted) is var (error, impossible))
        {
            return Refuse(wanted.Name, error, impossible);
        }
        var configs = new Dictionary<string, string>();
        foreach (CreateTopicsRequest.CreatableTopicConfig config in wanted.Configs)
        {
            if (config.Value is null || !configs.TryAdd(config.Name, config.Value))
            {
                return Refuse(wanted.Name, ErrorCode.InvalidConfig, $"{config.Name} has no value, or more than one.");
            }
        }
        int? partitions =
            wanted.Assignments.Count > 0 ? wanted.Assignments.Count
            : wanted.NumPartitions == -1 ? null
            : wanted.NumPartitions;
        if (!validateOnly && !context.Throttle.TryMutate(partitions ?? 1, context.Version >= FirstStrictVersion))
        {
            return Refuse(wanted.Name, ErrorCode.ThrottlingQuotaExceeded, Mutations.Message);
        }
        short? factor = wanted.Assignments.Count > 0 || wanted.ReplicationFactor == -1 ? null : wanted.ReplicationFactor;
        var creation = new CreateTopicRequest(partitions, factor, configs, validateOnly) { Assignments = Assignments(wanted) };
        // After a repetition, "already exists" can mean this request's own topic. So it can in Kafka.
        (TopicReply reply, _) = await changes.ChangeAsync(() => grains.GetGrain<ITopicGrain>(wanted.Name).Create(creation), timeoutMs);
        return reply.Topic is { } topic ? Describe(topic, context.Access) : Refuse(wanted.Name, reply.Error, reply.Message!);
    }

    private static string? CheckInternal(string name) =>
        TopicName.IsInternal(name) ? $"'{name}' is reserved for an internal topic. Choose another name." : null;

    // The topic grain validates the broker ids.
    private static (ErrorCode Error, string Message)? CheckAssignments(WantedTopic wanted)
    {
        if (wanted.Assignments.Count == 0)
        {
            return null;
        }
        if (wanted.NumPartitions != -1 || wanted.ReplicationFactor != -1)
        {
            return (ErrorCode.InvalidRequest, "With a manual replica assignment, the partition count and replication factor must be -1.");
        }
        return wanted.Assignments.Select(one => one.PartitionIndex).Order().SequenceEqual(Enumerable.Range(0, wanted.Assignments.Count))
            ? null
            : (ErrorCode.InvalidReplicaAssignment, "The assignment must list each partition once, numbered consecutively from 0.");
    }

    private static NodeId[][]? Assignments(WantedTopic wanted) =>
        wanted.Assignments.Count == 0
            ? null
            :
            [
                .. wanted
                    .Assignments.OrderBy(one => one.PartitionIndex)
                    .Select(one => one.BrokerIds.Select(id => new NodeId(id)).ToArray()),
            ];

    private static TopicAnswer Refuse(string name, ErrorCode error, string message) =>
        new()
        {
            Name = name,
            ErrorCode = (short)error,
            ErrorMessage = message,
            Configs = null,
        };

    private TopicAnswer Describe(TopicDescription topic, IAccess access) =>
        !access.Quiet.AllowsTopic(AclOperation.DescribeConfigs, topic.Name)
            ? new TopicAnswer
            {
                Name = topic.Name,
                TopicId = topic.TopicId.Value,
                TopicConfigErrorCode = (short)ErrorCode.TopicAuthorizationFailed,
                Configs = null,
            }
            : Describe(topic);

    private TopicAnswer Describe(TopicDescription topic) =>
        new()
        {
            Name = topic.Name,
            TopicId = topic.TopicId.Value,
            NumPartitions = topic.Partitions.Count,
            ReplicationFactor = topic.ReplicationFactor,
            Configs =
            [
                .. TopicConfigs.All.Select(definition => new CreateTopicsResponse.CreatableTopicConfigs
                {
                    Name = definition.Name,
                    Value = topic.Configs.GetValueOrDefault(definition.Name)
                        ?? settings.Current.ValueOf(definition)
                        ?? definition.DefaultFor(topic.Configs),
                    ConfigSource = (sbyte)(
                        topic.Configs.ContainsKey(definition.Name)
                            ? ConfigSource.Topic
                            : settings.Current.Find(definition).FirstOrDefault()?.Source ?? ConfigSource.Default
                    ),
                }),
            ],
        };
}
