using System.Text.RegularExpressions;

namespace StreamCoord.Security;

/// <summary>Name rules are copied from Kafka and ZooKeeper, so their regular expressions are Java's.</summary>
internal static partial class JavaPatterns
{
    // Other escapes are matched too, so that the Q after an escaped backslash begins no quotation.
    [GeneratedRegex(@"\\Q(.*?)(?:\\E|\z)|\\.", RegexOptions.Singleline)]
    private static partial Regex Escape { get; }

    /// <summary>Replaces <c>\Q…\E</c>, which .NET lacks.</summary>
    public static string Translate(string pattern) =>
        Escape.Replace(pattern, found => found.Groups[1].Success ? Regex.Escape(found.Groups[1].Value) : found.Value);
}
