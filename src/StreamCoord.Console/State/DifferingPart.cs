using System.Text;
using System.Text.Unicode;
using StreamCoord.Api.Models;

namespace StreamCoord.WebConsole.State;

/// <summary>The part of two versions of some data that is small enough to show side by side. Pure.</summary>
/// <param name="Before">The text of the first version.</param>
/// <param name="After">The text of the second.</param>
/// <param name="Remark">What the texts do not tell, or null.</param>
internal sealed record DifferingPart(string Before, string After, string? Remark)
{
    private const int ShownBytesMax = 16_384;
    private const int LeadBytes = 256;

    public static DifferingPart Of(byte[] before, byte[] after)
    {
        int same = before.AsSpan().CommonPrefixLength(after);
        if (same == before.Length && same == after.Length)
        {
            return new(TextOf(before, 0), TextOf(after, 0), "The data is the same.");
        }
        if (Math.Max(before.Length, after.Length) <= ShownBytesMax)
        {
            (string left, string right) = (TextOf(before, 0), TextOf(after, 0));
            return new(left, right, left == right ? "They differ only in white space or in escapes." : null);
        }
        int start = Math.Max(0, same - LeadBytes);
        return new(
            TextOf(before, start),
            TextOf(after, start),
            $"They have {Format.Count(before.Length)} and {Format.Count(after.Length)} bytes, and differ from byte {Format.Count(same)}. "
                + (start + ShownBytesMax < Math.Max(before.Length, after.Length) ? "More follows the part that is shown." : "")
        );
    }

    // A cut can split a character, so the whole data decides whether it is text.
    private static string TextOf(byte[] data, int start)
    {
        byte[] part = data[start..Math.Min(data.Length, start + ShownBytesMax)];
        return BytesText.Best(new BytesPreview(part.Length, false, Utf8.IsValid(data) ? Encoding.UTF8.GetString(part) : null, part));
    }
}
