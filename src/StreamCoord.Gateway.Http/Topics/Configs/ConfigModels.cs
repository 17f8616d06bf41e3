using StreamCoord.Api.Models;
using StreamCoord.Brokers;
using StreamCoord.Topics;

namespace StreamCoord.Gateway.Http.Topics;

/// <summary>Builds the v3 models of topic and broker configs.</summary>
internal static class ConfigModels
{
    /// <summary>Every config of a topic, set or not.</summary>
    public static IEnumerable<KafkaConfig> ConfigsOf(this V3Links links, TopicDescription topic, BrokerSettings settings) =>
        TopicConfigs.All.Select(definition => links.TopicConfigOf(topic, definition, settings));

    public static KafkaConfig TopicConfigOf(
        this V3Links links,
        TopicDescription topic,
        TopicConfigDefinition definition,
        BrokerSettings settings
    )
    {
        bool inherits = definition.IsInheritedBy(topic.Name);
        string? own = topic.Configs.GetValueOrDefault(definition.Name);
        IEnumerable<SetConfig> inherited = inherits ? settings.Find(definition) : [];
        KafkaConfig model = Describe(
            definition.Name,
            own ?? (inherits ? settings.ValueOf(definition) : null) ?? definition.DefaultFor(topic.Configs),
            own is null ? [.. inherited] : [new SetConfig(definition.Name, own, ConfigSource.Topic), .. inherited],
            definition.DefaultFor(topic.Configs),
            definition.DefaultName
        ) with
        {
            TopicName = topic.Name,
        };
        return links.Resource(
            "KafkaTopicConfig",
            $"/topics/{topic.Name}/configs/{model.Name}",
            $"/topic={topic.Name}/config={model.Name}",
            model
        );
    }

    public static KafkaConfig BrokerConfigOf(this V3Links links, NodeId node, BrokerConfig config)
    {
        IReadOnlyList<SetConfig> set =
            config.Set.Count > 0 || config.IsDefault ? config.Set : [new SetConfig(config.Name, config.Value, ConfigSource.StaticBroker)];
        KafkaConfig model = Describe(config.Name, config.Value, set, config.Default) with
        {
            BrokerId = node.Value,
            IsReadOnly = config.IsReadOnly,
        };
        return links.Resource("KafkaBrokerConfig", $"/brokers/{node}/configs/{config.Name}", $"/broker={node}/config={config.Name}", model);
    }

    public static KafkaConfig ClusterConfigOf(this V3Links links, string name, string value)
    {
        KafkaConfig model = Describe(name, value, [new(name, value, ConfigSource.AllBrokers)], null) with { ConfigType = "BROKER" };
        return links.Resource("KafkaClusterConfig", $"/broker-configs/{name}", $"/broker-config={name}", model);
    }

    // The first entry of 'set' is the effective value.
    private static KafkaConfig Describe(
        string name,
        string value,
        IReadOnlyList<SetConfig> set,
        string? @default,
        string? defaultName = null
    )
    {
        IReadOnlyList<SetConfig> synonyms = @default is null
            ? set
            : [.. set, new SetConfig(defaultName ?? name, @default, ConfigSource.Default)];
        return new KafkaConfig(
            TopicName: null,
            BrokerId: null,
            ConfigType: null,
            name,
            value,
            IsDefault: set.Count == 0,
            IsReadOnly: false,
            IsSensitive: false,
            WordOf(set.Count == 0 ? ConfigSource.Default : set[0].Source),
            [.. synonyms.Select(one => new ConfigSynonym(one.Name, one.Value, WordOf(one.Source)))]
        );
    }

    private static string WordOf(ConfigSource source) =>
        source switch
        {
            ConfigSource.Topic => "DYNAMIC_TOPIC_CONFIG",
            ConfigSource.Broker => "DYNAMIC_BROKER_CONFIG",
            ConfigSource.AllBrokers => "DYNAMIC_DEFAULT_BROKER_CONFIG",
            ConfigSource.StaticBroker => "STATIC_BROKER_CONFIG",
            ConfigSource.Group => "DYNAMIC_GROUP_CONFIG",
            _ => "DEFAULT_CONFIG",
        };
}
