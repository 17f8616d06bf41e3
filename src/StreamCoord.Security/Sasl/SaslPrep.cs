using System.Globalization;
using System.Text;

namespace StreamCoord.Security;

/// <summary>
/// Prepares user names for comparison, and finds the characters that no password may have (SASLprep, RFC 4013). Expects NFKC. Pure.
/// </summary>
/// <remarks>
/// The process runs without globalization data, so it cannot normalize: text in another form stays unchanged and counts as a different
/// name. Bidirectional rules are not checked.
/// </remarks>
public static class SaslPrep
{
    /// <summary>Returns the prepared text, or null if it contains a prohibited character or an unpaired surrogate.</summary>
    public static string? TryPrepare(string text)
    {
        if (text.All(c => c is >= ' ' and < '\x7f'))
        {
            return text;
        }
        var mapped = new StringBuilder();
        foreach (char c in text)
        {
            // RFC 3454, B.1 and C.1.2: drop some characters and map non-ASCII spaces to U+0020.
            if (!IsMappedToNothing(c))
            {
                mapped.Append(char.GetUnicodeCategory(c) == UnicodeCategory.SpaceSeparator ? ' ' : c);
            }
        }
        string result = mapped.ToString();
        return result.EnumerateRunes().Any(IsProhibited) ? null : result;
    }

    private static bool IsMappedToNothing(char c) =>
        c
            is '\u00ad'
                or '\u034f'
                or '\u1806'
                or (>= '\u180b' and <= '\u180d')
                or (>= '\u200b' and <= '\u200d')
                or '\u2060'
                or (>= '\ufe00' and <= '\ufe0f')
                or '\ufeff';

    private static bool IsProhibited(Rune rune) =>
        Rune.GetUnicodeCategory(rune)
            is UnicodeCategory.Control
                or UnicodeCategory.Surrogate
                or UnicodeCategory.PrivateUse
                or UnicodeCategory.Format
                or UnicodeCategory.LineSeparator
                or UnicodeCategory.ParagraphSeparator
                or UnicodeCategory.OtherNotAssigned
        || rune.Value == 0xfffd;
}
