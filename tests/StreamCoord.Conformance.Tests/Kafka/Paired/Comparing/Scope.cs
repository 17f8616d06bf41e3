using System.Globalization;
using System.Text.RegularExpressions;

namespace StreamCoord.Conformance.Tests.Kafka.Paired.Comparing;

/// <summary>The prefix of the names in one run of a sequence, which lets many run on the same brokers. Immutable.</summary>
internal sealed partial class Scope(int number)
{
    public string Prefix { get; } = string.Create(CultureInfo.InvariantCulture, $"s{number:D6}-");

    [GeneratedRegex("s[0-9]{6}-")]
    private static partial Regex AnyPrefix { get; }

    public static string Strip(string text) => AnyPrefix.Replace(text, "");

    /// <summary>Removes other sequences' entries, the internal topics and those for dead letters from a response's lists.</summary>
    public void Narrow(object response) =>
        Fields.Rewrite(response, (_, value) => value is Array list ? Fields.Like(list, [.. Fields.Elements(list)!.Where(IsOwn)]) : value);

    private bool IsOwn(object entry) =>
        !Fields.IsStructure(entry) || !Fields.Of(entry).Any(field => field.GetValue(entry) is string name && IsForeign(name));

    private bool IsForeign(string name) =>
        name.StartsWith("__", StringComparison.Ordinal)
        || name.StartsWith("dlq.", StringComparison.Ordinal)
        || (name is ['s', _, _, _, _, _, _, '-', ..] && !name.StartsWith(Prefix, StringComparison.Ordinal));
}
