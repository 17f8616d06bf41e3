using StreamCoord.ZNodes;

namespace StreamCoord.Gateway.Http.ZNodes;

/// <summary>
/// Parses and formats ACL entries as <c>scheme:id:permissions</c>. The scheme ends at the first colon and the permissions (letters of
/// <c>cdrwa</c>) follow the last, so an id may contain colons. The tree validates the scheme and id.
/// </summary>
internal static class AclText
{
    private const string Letters = "cdrwa";

    private static readonly ZNodePermissions[] OfLetters =
    [
        ZNodePermissions.Create,
        ZNodePermissions.Delete,
        ZNodePermissions.Read,
        ZNodePermissions.Write,
        ZNodePermissions.Admin,
    ];

    /// <summary>One entry as text.</summary>
    public static string Format(AclEntry entry) => $"{entry.Scheme}:{entry.Id}:{LettersOf(entry.Permissions)}";

    public static string LettersOf(ZNodePermissions permissions) =>
        string.Concat(Letters.Where((_, i) => permissions.HasFlag(OfLetters[i])));

    /// <summary>Reads one entry.</summary>
    /// <exception cref="RequestException">The entry is malformed.</exception>
    public static AclEntry Parse(string text) => TryParse(text) ?? throw Malformed(text);

    /// <summary>Parses comma-separated entries. A comma is a separator only after a complete entry, so an id may contain commas.</summary>
    /// <exception cref="RequestException">An entry is malformed.</exception>
    public static IEnumerable<AclEntry> ParseList(string text)
    {
        int start = 0;
        for (int end = 0; end <= text.Length; end++)
        {
            if (end < text.Length && text[end] != ',')
            {
                continue;
            }
            if (TryParse(text[start..end]) is { } entry)
            {
                yield return entry;
                start = end + 1;
            }
            else if (end == text.Length)
            {
                throw Malformed(text[start..]);
            }
        }
    }

    private static AclEntry? TryParse(string text)
    {
        int first = text.IndexOf(':', StringComparison.Ordinal);
        int last = text.LastIndexOf(':');
        if (first <= 0 || first == last)
        {
            return null;
        }
        ZNodePermissions permissions = ZNodePermissions.None;
        foreach (char letter in text.AsSpan(last + 1))
        {
            int bit = Letters.IndexOf(letter, StringComparison.Ordinal);
            if (bit < 0)
            {
                return null;
            }
            permissions |= OfLetters[bit];
        }
        return new AclEntry(permissions, text[..first], text[(first + 1)..last]);
    }

    private static RequestException Malformed(string text) =>
        new(
            ZNodeErrors.Of(
                ZNodeError.InvalidAcl,
                $"'{text}' is not an access control entry: "
                    + $"expected scheme:id:permissions, such as world:anyone:cdrwa, with permissions from {Letters}."
            )
        );
}
