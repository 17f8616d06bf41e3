using System.Globalization;
using StreamCoord.Brokers;
using StreamCoord.ClientMetrics;
using StreamCoord.Gateway.Kafka.Configs;
using StreamCoord.Gateway.Kafka.Dispatch;
using StreamCoord.Groups;
using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.Security;
using StreamCoord.Topics;
using StreamCoord.ZNodes;
using ConfigAnswer = StreamCoord.Protocol.Kafka.Messages.DescribeConfigsResponse.DescribeConfigsResourceResult;
using ResourceAnswer = StreamCoord.Protocol.Kafka.Messages.DescribeConfigsResponse.DescribeConfigsResult;
using WantedResource = StreamCoord.Protocol.Kafka.Messages.DescribeConfigsRequest.DescribeConfigsResource;

namespace StreamCoord.Gateway.Kafka.Handlers;

/// <summary>Returns the configurations of topics, groups, subscriptions and this broker.</summary>
internal sealed class DescribeConfigsHandler(
    IGrainFactory grains,
    KafkaListener listener,
    BrokerConfigs broker,
    IBrokerSettings settings,
    GroupConfigs groupConfigs,
    BrokerLoggers loggers,
    ISubscriptions subscriptions
) : ApiHandler<DescribeConfigsRequest, DescribeConfigsResponse>
{
    /// <inheritdoc/>
    protected override async Task<DescribeConfigsResponse> HandleAsync(DescribeConfigsRequest request, KafkaRequestContext context) =>
        new()
        {
            Results = await Task.WhenAll(
                request.Resources.Select(resource =>
                    ConfigAlteration.Refusal(context.Access, AclOperation.DescribeConfigs, resource.ResourceType, resource.ResourceName)
                        is { } refusal
                        ? Task.FromResult(Refuse(resource, refusal.Error, refusal.Message!))
                        : DescribeAsync(resource, request)
                )
            ),
        };

    private async Task<ResourceAnswer> DescribeAsync(WantedResource wanted, DescribeConfigsRequest request)
    {
        switch ((ConfigResourceType)wanted.ResourceType)
        {
            case ConfigResourceType.Topic:
                TopicReply reply = await TopicLookup.FindAsync(grains, wanted.ResourceName);
                return reply.Topic is { } topic
                    ? Answer(wanted, TopicConfigs.All.Select(definition => Describe(definition, topic, request)))
                    : Refuse(wanted, reply.Error, reply.Message!);
            case ConfigResourceType.Group when wanted.ResourceName.Length == 0:
                return Refuse(wanted, ErrorCode.InvalidRequest, "The group id must not be empty.");
            case ConfigResourceType.Group:
                GroupConfigReply group = await grains.GetGrain<IGroupConfigGrain>(wanted.ResourceName).Describe();
                return group.Error == ErrorCode.None
                    ? Answer(
                        wanted,
                        groupConfigs.All.Select(definition =>
                            DescribeOfGroup(definition, group.Configs.GetValueOrDefault(definition.Name), request)
                        )
                    )
                    : Refuse(wanted, group.Error, group.Message!);
            case ConfigResourceType.Broker when wanted.ResourceName.Length == 0:
                return Answer(
                    wanted,
                    broker
                        .All.Where(config => settings.Current.OfAllBrokers.ContainsKey(config.Name))
                        .Select(config => DescribeOfAllBrokers(config, request))
                );
            case ConfigResourceType.Broker when wanted.ResourceName == listener.NodeId.ToString():
                return Answer(wanted, broker.All.Select(config => Describe(config, request)));
            case ConfigResourceType.Broker:
                return Refuse(
                    wanted,
                    ErrorCode.InvalidRequest,
                    string.Create(
                        CultureInfo.InvariantCulture,
                        $"This is broker {listener.NodeId}. Send the request to broker '{wanted.ResourceName}'."
                    )
                );
            case ConfigResourceType.BrokerLogger:
                (ConfigReply outcome, IReadOnlyList<LoggerLevel> levels) = await loggers.DescribeAsync(wanted.ResourceName);
                return outcome.Error == ErrorCode.None
                    ? Answer(wanted, levels.Select(Describe))
                    : Refuse(wanted, outcome.Error, outcome.Message!);
            case ConfigResourceType.ClientMetrics when wanted.ResourceName.Length == 0:
                return Refuse(wanted, ErrorCode.InvalidRequest, "The name of a subscription must not be empty.");
            case ConfigResourceType.ClientMetrics:
                IReadOnlyDictionary<string, string>? stored = (await subscriptions.ListAsync()).GetValueOrDefault(wanted.ResourceName);
                return Answer(
                    wanted,
                    SubscriptionConfigs.All.Select(config => Describe(config, stored?.GetValueOrDefault(config.Name), request))
                );
            default:
                return Refuse(
                    wanted,
                    ErrorCode.InvalidRequest,
                    $"Cannot describe resource type {wanted.ResourceType}: only topics ({(sbyte)ConfigResourceType.Topic}), "
                        + $"brokers ({(sbyte)ConfigResourceType.Broker}), their loggers ({(sbyte)ConfigResourceType.BrokerLogger}), "
                        + $"client metrics ({(sbyte)ConfigResourceType.ClientMetrics}) "
                        + $"and groups ({(sbyte)ConfigResourceType.Group}) are supported."
                );
        }
    }

    private static ResourceAnswer Answer(WantedResource wanted, IEnumerable<ConfigAnswer> configs) =>
        new()
        {
            ResourceType = wanted.ResourceType,
            ResourceName = wanted.ResourceName,
            Configs =
            [
                .. configs.Where(config => wanted.ConfigurationKeys is null or [] || wanted.ConfigurationKeys.Contains(config.Name)),
            ],
        };

    private static ResourceAnswer Refuse(WantedResource wanted, ErrorCode error, string message) =>
        new()
        {
            ErrorCode = (short)error,
            ErrorMessage = message,
            ResourceType = wanted.ResourceType,
            ResourceName = wanted.ResourceName,
        };

    private ConfigAnswer Describe(TopicConfigDefinition definition, TopicDescription topic, DescribeConfigsRequest request)
    {
        string? own = topic.Configs.GetValueOrDefault(definition.Name);
        bool isInternal = TopicName.IsInternal(topic.Name);
        bool inherits = definition.IsInheritedBy(topic.Name);
        SetConfig[] inherited = inherits ? [.. settings.Current.Find(definition)] : [];
        return new ConfigAnswer
        {
            Name = definition.Name,
            Value = own ?? (inherits ? settings.Current.ValueOf(definition) : null) ?? definition.DefaultFor(topic.Configs),
            ReadOnly = isInternal && (!definition.IsForInternalTopics || topic.Name == IZNodeTreeGrain.TreeName),
            ConfigType = (sbyte)definition.Type,
        }.With(
            own is null ? inherited : [new SetConfig(definition.Name, own, ConfigSource.Topic), .. inherited],
            definition.DefaultFor(topic.Configs),
            definition.Documentation,
            request,
            definition.DefaultName
        );
    }

    private static ConfigAnswer Describe(LoggerLevel logger) =>
        new()
        {
            Name = logger.Name,
            Value = logger.Level,
            ConfigSource = (sbyte)ConfigSource.BrokerLogger,
        };

    private static ConfigAnswer Describe(SubscriptionConfig config, string? own, DescribeConfigsRequest request) =>
        new ConfigAnswer
        {
            Name = config.Name,
            Value = own ?? config.Default,
            ConfigType = (sbyte)config.Type,
        }.With(
            own is null ? [] : [new SetConfig(config.Name, own, ConfigSource.ClientMetrics)],
            config.Default,
            config.Documentation,
            request
        );

    private static ConfigAnswer DescribeOfGroup(TopicConfigDefinition definition, string? own, DescribeConfigsRequest request) =>
        new ConfigAnswer
        {
            Name = definition.Name,
            Value = own ?? definition.Default,
            ConfigType = (sbyte)definition.Type,
        }.With(
            own is null ? [] : [new SetConfig(definition.Name, own, ConfigSource.Group)],
            definition.Default,
            definition.Documentation,
            request
        );

    private static ConfigAnswer Describe(BrokerConfig config, DescribeConfigsRequest request) =>
        new ConfigAnswer
        {
            Name = config.Name,
            Value = config.Value,
            ReadOnly = config.IsReadOnly,
            ConfigType = (sbyte)config.Type,
        }.With(
            config.Set.Count > 0 || config.IsDefault ? config.Set : [new SetConfig(config.Name, config.Value, ConfigSource.StaticBroker)],
            config.Default,
            config.Documentation,
            request
        );

    // Describes the cluster-wide default, ignoring per-broker overrides.
    private ConfigAnswer DescribeOfAllBrokers(BrokerConfig config, DescribeConfigsRequest request)
    {
        string value = settings.Current.OfAllBrokers[config.Name];
        return new ConfigAnswer
        {
            Name = config.Name,
            Value = value,
            ConfigType = (sbyte)config.Type,
        }.With([new SetConfig(config.Name, value, ConfigSource.AllBrokers)], config.Default, config.Documentation, request);
    }
}
