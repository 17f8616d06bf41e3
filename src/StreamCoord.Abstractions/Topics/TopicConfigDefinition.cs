using System.Globalization;

namespace StreamCoord.Topics;

/// <summary>The type of a topic configuration; the numbers are those of Kafka's DescribeConfigs.</summary>
public enum TopicConfigType : byte
{
    /// <summary><c>true</c> or <c>false</c>.</summary>
    Boolean = 1,

    /// <summary>One of the allowed words, or a znode path if no words are defined.</summary>
    Word = 2,

    /// <summary>A 32-bit number.</summary>
    Int = 3,

    /// <summary>A 64-bit number.</summary>
    Long = 5,

    /// <summary>A floating-point number.</summary>
    Double = 6,

    /// <summary>Words separated by commas.</summary>
    WordList = 7,
}

/// <summary>One configuration that a topic may set: its name, type, default and range. Immutable.</summary>
/// <param name="Name">The Kafka config name.</param>
/// <param name="Type">The value type.</param>
/// <param name="Default">The value of a topic that does not set it.</param>
/// <param name="Min">The smallest number allowed; not used for words.</param>
/// <param name="Max">The largest number allowed; not used for words.</param>
/// <param name="Words">The allowed words; empty for numbers and free-form values.</param>
/// <param name="Documentation">A one-sentence description.</param>
public sealed record TopicConfigDefinition(
    string Name,
    TopicConfigType Type,
    string Default,
    double Min,
    double Max,
    IReadOnlyList<string> Words,
    string Documentation
)
{
    /// <summary>False if the config has no effect. Only values compatible with the service's behavior are then accepted.</summary>
    public bool Acts { get; init; } = true;

    /// <summary>Whether the config can be set on internal topics.</summary>
    public bool IsForInternalTopics { get; init; }

    /// <summary>Whether a topic takes the broker's default. Internal topics take only that of the commit rule.</summary>
    public bool IsInheritedBy(string topic) => Name == TopicConfigs.CommitRule || !TopicName.IsInternal(topic);

    /// <summary>The broker configs that provide the default, highest precedence first; can be empty.</summary>
    public IReadOnlyList<BrokerSynonym> BrokerNames { get; init; } = [];

    /// <summary>The name under which the default is listed among the synonyms: the broker's, if it has one.</summary>
    public string DefaultName => BrokerNames is [var first, ..] ? first.Name : Name;

    /// <summary>Describes and tests a text that is not one of a few words.</summary>
    internal (string Description, Func<string, bool> IsValid)? Form { get; init; }

    /// <summary>A description of the valid values.</summary>
    public string Accepted =>
        Type switch
        {
            _ when Form is { } form => form.Description,
            TopicConfigType.Boolean => Words.Count == 0 ? "true or false" : Words[0],
            TopicConfigType.WordList when Name == TopicConfigs.LeaderRacks => "a comma-separated list of racks",
            TopicConfigType.WordList when Words.Count == 0 => "a comma-separated list of partition:broker, or *",
            TopicConfigType.Word when Words.Count == 0 => "the absolute path of a znode other than the root, or empty",
            TopicConfigType.Word => $"one of {string.Join(", ", Words)}",
            TopicConfigType.WordList => $"a comma-separated list of {string.Join(", ", Words)}",
            _ => string.Create(CultureInfo.InvariantCulture, $"a number from {Plain(Min)} to {Plain(Max)}"),
        };

    /// <summary>Returns an error message that lists the valid values, or null if the value is valid. Ignores surrounding spaces.</summary>
    public string? Check(string value)
    {
        value = Clean(value);
        bool legal = Type switch
        {
            _ when Form is { } form => form.IsValid(value),
            TopicConfigType.Boolean => value is "true" or "false" && (Words.Count == 0 || Words.Contains(value)),
            TopicConfigType.Word when Words.Count == 0 => value is "" or ['/', _, ..],
            TopicConfigType.WordList when Words.Count == 0 => Name == TopicConfigs.LeaderRacks || SplitWords(value).All(IsReplica),
            TopicConfigType.Word => Words.Contains(value),
            TopicConfigType.WordList => SplitWords(value).All(Words.Contains),
            TopicConfigType.Int => int.TryParse(value, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out int i)
                && InRange(i),
            TopicConfigType.Long => long.TryParse(value, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long l)
                && InRange(l),
            TopicConfigType.Double => double.TryParse(value, NumberStyles.Float, CultureInfo.InvariantCulture, out double d) && InRange(d),
            _ => false,
        };
        return legal ? null : $"'{value}' is not a valid value for {Name}, which takes {Accepted}.{(Acts ? "" : $" {Documentation}")}";
    }

    /// <summary>The default for a topic with these configs. A key index makes it a store, whose keys must not vanish with age.</summary>
    internal string DefaultFor(IReadOnlyDictionary<string, string> configs) =>
        Name == TopicConfigs.RetentionMs && TopicConfigs.HasKeyIndex(configs) ? "-1" : Default;

    /// <summary>Normalizes a valid value for storage, removing the whitespace and case differences that Kafka ignores.</summary>
    public string Clean(string value) =>
        Type switch
        {
            TopicConfigType.Boolean => value.Trim().ToLowerInvariant(),
            TopicConfigType.WordList => string.Join(',', SplitWords(value)),
            _ => value.Trim(),
        };

    /// <summary>The parts of a comma-separated value, trimmed.</summary>
    public static IReadOnlyList<string> SplitWords(string value) =>
        value.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);

    private static bool IsReplica(string text) =>
        text == "*" || (text.Split(':') is [var partition, var broker] && IsNumber(partition) && IsNumber(broker));

    private static bool IsNumber(string text) => int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out _);

    private static string Plain(double bound) =>
        bound is >= long.MaxValue or <= long.MinValue
            ? (bound > 0 ? long.MaxValue : long.MinValue).ToString(CultureInfo.InvariantCulture)
            : bound.ToString("0.######", CultureInfo.InvariantCulture);

    private bool InRange(double number) => number >= Min && number <= Max;
}
