using System.Buffers;
using System.Text;
using System.Text.Unicode;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>Finds a text in bytes of any size, ignoring case. Not thread-safe.</summary>
internal sealed class TextCondition(string text)
{
    private const int StepBytes = 16 * 1024;

    private readonly SearchValues<string> _text = SearchValues.Create([text], StringComparison.OrdinalIgnoreCase);

    // Windows overlap by the longest encoding of the text, so that one of them contains a whole match.
    private readonly char[] _window = new char[StepBytes + Encoding.UTF8.GetMaxByteCount(text.Length)];

    public bool Matches(ReadOnlySpan<byte> bytes)
    {
        for (int at = 0; at < bytes.Length; at += StepBytes)
        {
            Utf8.ToUtf16(bytes.Slice(at, Math.Min(_window.Length, bytes.Length - at)), _window, out _, out int length);
            if (_window.AsSpan(0, length).ContainsAny(_text))
            {
                return true;
            }
        }
        return false;
    }
}
