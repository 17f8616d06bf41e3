using System.Buffers;
using System.Globalization;
using System.Text.Unicode;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>Finds a text in bytes of any size, ignoring case and JSON's escapes. Not thread-safe.</summary>
internal sealed class TextCondition(string text)
{
    private const int StepBytes = 16 * 1024;
    private const int EscapeLength = 6;

    private readonly SearchValues<string> _text = SearchValues.Create([text], StringComparison.OrdinalIgnoreCase);

    // Windows overlap by the longest encoding of the text, so that one of them contains a whole match.
    private readonly char[] _window = new char[StepBytes + (EscapeLength * text.Length)];

    public bool IsHex { get; } = text.StartsWith("0x", StringComparison.Ordinal);

    public bool Matches(ReadOnlySpan<byte> bytes)
    {
        for (int at = 0; at < bytes.Length; at += StepBytes)
        {
            Utf8.ToUtf16(bytes.Slice(at, Math.Min(_window.Length, bytes.Length - at)), _window, out _, out int length);
            Span<char> window = _window.AsSpan(0, length);
            if (Matches(window) || (window.Contains('\\') && Matches(Unescape(window))))
            {
                return true;
            }
        }
        return false;
    }

    public bool Matches(ReadOnlySpan<char> characters) => characters.ContainsAny(_text);

    // In place, and without a parser, because a window can begin anywhere in a document.
    private static Span<char> Unescape(Span<char> json)
    {
        int length = 0;
        for (int at = 0; at < json.Length; length++)
        {
            (json[length], int taken) = json[at..] switch
            {
                ['\\', 'u', _, _, _, _, ..]
                    when ushort.TryParse(json.Slice(at + 2, 4), NumberStyles.AllowHexSpecifier, null, out ushort code) => (
                    (char)code,
                    EscapeLength
                ),
                ['\\', var letter, ..] when "\"\\/nrt".IndexOf(letter, StringComparison.Ordinal) is >= 0 and var index => (
                    "\"\\/\n\r\t"[index],
                    2
                ),
                _ => (json[at], 1),
            };
            at += taken;
        }
        return json[..length];
    }
}
