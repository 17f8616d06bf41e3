using StreamCoord.Topics;

namespace StreamCoord.Brokers;

/// <summary>A broker config as reported to admin clients. Immutable.</summary>
/// <param name="Name">The Kafka config name.</param>
/// <param name="Type">The value type.</param>
/// <param name="Value">The effective value.</param>
/// <param name="Default">The default value; null if the config is always set.</param>
/// <param name="Documentation">A one-sentence description.</param>
[GenerateSerializer, Immutable, Alias("StreamCoord.BrokerConfig")]
internal sealed record BrokerConfig(
    [property: Id(0)] string Name,
    [property: Id(1)] TopicConfigType Type,
    [property: Id(2)] string Value,
    [property: Id(3)] string? Default,
    [property: Id(4)] string Documentation
)
{
    /// <summary>Whether the config cannot be changed at run time.</summary>
    [Id(5)]
    public bool IsReadOnly { get; init; } = true;

    /// <summary>The values set dynamically or through synonyms, highest precedence first.</summary>
    [Id(6)]
    public IReadOnlyList<SetConfig> Set { get; init; } = [];

    /// <summary>Where the value comes from.</summary>
    public ConfigSource Source =>
        Set.Count > 0 ? Set[0].Source
        : IsDefault ? ConfigSource.Default
        : ConfigSource.StaticBroker;

    /// <summary>Whether the value equals the default.</summary>
    public bool IsDefault => Value == Default;
}
