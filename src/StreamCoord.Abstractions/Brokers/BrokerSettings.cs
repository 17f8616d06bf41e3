using System.Runtime.CompilerServices;
using StreamCoord.Topics;

namespace StreamCoord.Brokers;

/// <summary>
/// The broker configs set on this silo, in order of precedence: per-broker, cluster-wide, startup options. Topics inherit the configs that
/// they do not set. Immutable.
/// </summary>
internal sealed class BrokerSettings
{
    private static readonly IReadOnlyDictionary<string, string> Nothing = new Dictionary<string, string>();

    private readonly (IReadOnlyDictionary<string, string> Values, ConfigSource Source)[] _layers;
    private readonly Dictionary<string, string> _ofTopics = [];
    private readonly ConditionalWeakTable<IReadOnlyDictionary<string, string>, IReadOnlyDictionary<string, string>> _complete = [];

    /// <summary>Creates the settings from validated layers.</summary>
    /// <param name="own">The per-broker configs.</param>
    /// <param name="shared">The cluster-wide configs.</param>
    /// <param name="options">The startup options.</param>
    public BrokerSettings(
        IReadOnlyDictionary<string, string> own,
        IReadOnlyDictionary<string, string> shared,
        IReadOnlyDictionary<string, string> options
    )
    {
        OfAllBrokers = shared;
        _layers = [(own, ConfigSource.Broker), (shared, ConfigSource.AllBrokers), (options, ConfigSource.StaticBroker)];
        foreach (TopicConfigDefinition definition in TopicConfigs.All)
        {
            if (Find(definition).FirstOrDefault() is { } set)
            {
                _ofTopics.Add(definition.Name, definition.BrokerNames.First(name => name.Name == set.Name).ToTopicValue(set.Value));
            }
        }
    }

    /// <summary>Nothing is set.</summary>
    public static BrokerSettings None { get; } = new(Nothing, Nothing, Nothing);

    /// <summary>The cluster-wide dynamic configs.</summary>
    public IReadOnlyDictionary<string, string> OfAllBrokers { get; }

    /// <summary>The value that topics inherit for a config; null if the built-in default applies.</summary>
    public string? ValueOf(TopicConfigDefinition definition) => _ofTopics.GetValueOrDefault(definition.Name);

    /// <summary>
    /// Parses <c>name=value; name=value</c>, where each name is the broker synonym of a topic config. Returns an error message, or null.
    /// </summary>
    public static string? TryParse(string text, out Dictionary<string, string> defaults)
    {
        defaults = [];
        foreach (string part in text.Split(';', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))
        {
            if (part.Split('=', 2, StringSplitOptions.TrimEntries) is not [var name, var value])
            {
                return $"'{part}' is not of the form name=value";
            }
            (TopicConfigDefinition? topic, BrokerSynonym? synonym) = TopicConfigs
                .All.SelectMany(topic => topic.BrokerNames.Select(synonym => (topic, synonym)))
                .FirstOrDefault(pair => pair.synonym.Name == name);
            if (topic is null)
            {
                return $"'{name}' is not a broker-level topic default, such as log.retention.ms";
            }
            if (topic.Check(synonym!.ToTopicValue(value)) is { } problem)
            {
                return $"{name}: {problem}";
            }
            defaults[name] = topic.Clean(value);
        }
        return null;
    }

    /// <summary>Returns the settings after valid changes of the per-broker configs.</summary>
    public BrokerSettings With(IReadOnlyList<ConfigChange> changes)
    {
        _ = BrokerConfigTable.TryChange(_layers[0].Values, changes, out Dictionary<string, string> own);
        return new BrokerSettings(own, OfAllBrokers, _layers[^1].Values);
    }

    /// <summary>Returns the settings of a broker without configs of its own, after valid changes of the cluster-wide configs.</summary>
    internal BrokerSettings WithShared(IReadOnlyList<ConfigChange> changes)
    {
        _ = BrokerConfigTable.TryChange(OfAllBrokers, changes, out Dictionary<string, string> shared);
        return new BrokerSettings(Nothing, shared, _layers[^1].Values);
    }

    /// <summary>The values set for a name, highest precedence first.</summary>
    public IEnumerable<SetConfig> Find(string name) => Find([name]);

    /// <summary>The values set for a topic config's broker synonyms, highest precedence first.</summary>
    public IEnumerable<SetConfig> Find(TopicConfigDefinition definition) => Find(definition.BrokerNames.Select(name => name.Name));

    /// <summary>Merges a topic's configs with the inherited ones. The same input instance returns the same result instance.</summary>
    public IReadOnlyDictionary<string, string> Complete(IReadOnlyDictionary<string, string> ofTopic) =>
        _ofTopics.Count == 0
            ? ofTopic
            : _complete.GetValue(ofTopic, own => new Dictionary<string, string>([
                .. _ofTopics.Where(inherited => !own.ContainsKey(inherited.Key)),
                .. own,
            ]));

    private IEnumerable<SetConfig> Find(IEnumerable<string> names) =>
        _layers.SelectMany(layer =>
            names.Where(layer.Values.ContainsKey).Select(name => new SetConfig(name, layer.Values[name], layer.Source))
        );
}

/// <summary>An explicitly set config value. Immutable.</summary>
/// <param name="Name">Kafka's name of the configuration.</param>
/// <param name="Value">The value.</param>
/// <param name="Source">Where it is set.</param>
[GenerateSerializer, Immutable, Alias("StreamCoord.SetConfig")]
internal sealed record SetConfig([property: Id(0)] string Name, [property: Id(1)] string Value, [property: Id(2)] ConfigSource Source);
