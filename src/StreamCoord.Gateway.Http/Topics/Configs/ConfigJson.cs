using System.Text.Json;
using StreamCoord.Brokers;
using StreamCoord.Topics;

namespace StreamCoord.Gateway.Http.Topics;

/// <summary>Writes topic and broker configs in the Confluent REST Proxy's format. One instance per request.</summary>
/// <param name="json">Provides resource URLs and common fields.</param>
/// <param name="settings">The broker settings that topics inherit.</param>
internal sealed class ConfigJson(ConfluentJson json, BrokerSettings settings)
{
    private string Brokers => $"{json.Self}/brokers";

    /// <summary>Every configuration of a topic, set or not.</summary>
    public void WriteOfTopic(Utf8JsonWriter writer, TopicDescription topic) =>
        ConfluentJson.WriteList(writer, "KafkaTopicConfigList", $"{json.TopicUrl(topic.Name)}/configs", () => WriteAll(writer, topic));

    /// <summary>Writes the configs of all topics, yielding after each topic.</summary>
    public IEnumerable<TopicDescription> WriteOfTopics(Utf8JsonWriter writer, IReadOnlyList<TopicDescription> topics)
    {
        ConfluentJson.WriteListStart(writer, "KafkaTopicConfigList", $"{json.Self}/topics/-/configs");
        foreach (TopicDescription topic in topics)
        {
            WriteAll(writer, topic);
            yield return topic;
        }
        ConfluentJson.WriteListEnd(writer);
    }

    /// <summary>One configuration of a topic.</summary>
    public void WriteOfTopic(Utf8JsonWriter writer, TopicDescription topic, TopicConfigDefinition definition)
    {
        bool isInternal = TopicName.IsInternal(topic.Name);
        string? own = topic.Configs.GetValueOrDefault(definition.Name);
        IEnumerable<SetConfig> inherited = isInternal ? [] : settings.Find(definition);
        json.WriteStart(
            writer,
            "KafkaTopicConfig",
            $"{json.TopicUrl(topic.Name)}/configs/{definition.Name}",
            $"/topic={topic.Name}/config={definition.Name}"
        );
        writer.WriteString("topic_name", topic.Name);
        Write(
            writer,
            definition.Name,
            own ?? (isInternal ? null : settings.ValueOf(definition)) ?? definition.Default,
            isReadOnly: false,
            own is null ? [.. inherited] : [new SetConfig(definition.Name, own, ConfigSource.Topic), .. inherited],
            definition.Default
        );
        writer.WriteEndObject();
    }

    /// <summary>Writes a broker's configs under the requested address: a broker id, or "-" for all brokers.</summary>
    public void WriteOfBroker(Utf8JsonWriter writer, string address, IBroker broker) =>
        ConfluentJson.WriteList(writer, "KafkaBrokerConfigList", $"{Brokers}/{address}/configs", () =>
        {
            foreach (BrokerConfig config in broker.Configs)
            {
                WriteOfBroker(writer, broker, config);
            }
        });

    /// <summary>A configuration of a broker.</summary>
    public void WriteOfBroker(Utf8JsonWriter writer, IBroker broker, BrokerConfig config)
    {
        json.WriteStart(
            writer,
            "KafkaBrokerConfig",
            $"{Brokers}/{broker.NodeId}/configs/{config.Name}",
            $"/broker={broker.NodeId}/config={config.Name}"
        );
        writer.WriteNumber("broker_id", broker.NodeId.Value);
        Write(
            writer,
            config.Name,
            config.Value,
            config.IsReadOnly,
            config.Set.Count > 0 || config.IsDefault ? config.Set : [new SetConfig(config.Name, config.Value, ConfigSource.StaticBroker)],
            config.Default
        );
        writer.WriteEndObject();
    }

    /// <summary>Writes the dynamic cluster-wide configs.</summary>
    public void WriteOfCluster(Utf8JsonWriter writer) =>
        ConfluentJson.WriteList(writer, "KafkaClusterConfigList", $"{json.Self}/broker-configs", () =>
        {
            foreach ((string name, string value) in settings.OfAllBrokers.OrderBy(config => config.Key, StringComparer.Ordinal))
            {
                WriteOfCluster(writer, name, value);
            }
        });

    /// <summary>Writes one cluster-wide config.</summary>
    public void WriteOfCluster(Utf8JsonWriter writer, string name, string value)
    {
        json.WriteStart(writer, "KafkaClusterConfig", $"{json.Self}/broker-configs/{name}", $"/broker-config={name}");
        writer.WriteString("config_type", "BROKER");
        Write(writer, name, value, isReadOnly: false, [new SetConfig(name, value, ConfigSource.AllBrokers)], null);
        writer.WriteEndObject();
    }

    private void WriteAll(Utf8JsonWriter writer, TopicDescription topic)
    {
        foreach (TopicConfigDefinition definition in TopicConfigs.All)
        {
            WriteOfTopic(writer, topic, definition);
        }
    }

    // The first entry of 'set' is the effective value.
    private static void Write(
        Utf8JsonWriter writer,
        string name,
        string value,
        bool isReadOnly,
        IReadOnlyList<SetConfig> set,
        string? @default
    )
    {
        writer.WriteString("name", name);
        writer.WriteString("value", value);
        writer.WriteBoolean("is_default", set.Count == 0);
        writer.WriteBoolean("is_read_only", isReadOnly);
        writer.WriteBoolean("is_sensitive", false);
        writer.WriteString("source", WordOf(set.Count == 0 ? ConfigSource.Default : set[0].Source));
        writer.WriteStartArray("synonyms");
        foreach (SetConfig one in @default is null ? set : [.. set, new SetConfig(name, @default, ConfigSource.Default)])
        {
            writer.WriteStartObject();
            writer.WriteString("name", one.Name);
            writer.WriteString("value", one.Value);
            writer.WriteString("source", WordOf(one.Source));
            writer.WriteEndObject();
        }
        writer.WriteEndArray();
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
