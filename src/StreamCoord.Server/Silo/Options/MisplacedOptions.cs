namespace StreamCoord.Silo.Options;

/// <summary>
/// Finds ignored settings that look like silo options: a misspelt section, or an environment variable with one underscore instead of two.
/// Pure.
/// </summary>
internal static class MisplacedOptions
{
    private const string Section = "STREAMCOORD";
    private const int TyposMax = 2;

    /// <summary>Returns a warning for each such setting.</summary>
    /// <param name="settings">All settings by full key, including environment variables.</param>
    /// <param name="known">The valid option keys, relative to the section.</param>
    public static IEnumerable<string> Find(IEnumerable<KeyValuePair<string, string?>> settings, IReadOnlyCollection<string> known)
    {
        foreach ((string key, string? value) in settings)
        {
            string letters = Letters(key);
            if (
                value is null
                || key.StartsWith($"{Section}:", StringComparison.OrdinalIgnoreCase)
                || EditDistance.Between(letters[..Math.Min(letters.Length, Section.Length)], Section) > TyposMax
            )
            {
                continue;
            }
            (string option, int typos) = known
                .Select(one => (one, EditDistance.Between(Section + Letters(one), letters)))
                .MinBy(one => one.Item2);

            // Other programs may use variables with the same prefix.
            if (typos <= TyposMax || key.Contains(':', StringComparison.Ordinal))
            {
                yield return $"The setting {key} is ignored. The option with the nearest name is StreamCoord:{option}; "
                    + $"as an environment variable it is StreamCoord__{option.Replace(":", "__", StringComparison.Ordinal)}.";
            }
        }
    }

    private static string Letters(string key) => string.Concat(key.Where(char.IsAsciiLetterOrDigit)).ToUpperInvariant();
}
