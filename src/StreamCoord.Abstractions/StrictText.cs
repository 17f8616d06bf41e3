using System.Text;

namespace StreamCoord;

/// <summary>Turns the bytes of a user's file into text. Invalid bytes throw <see cref="DecoderFallbackException"/>. Thread-safe.</summary>
internal static class StrictText
{
    // A reader keeps its encoding only if that has the file's byte order mark. Otherwise it switches to one that accepts invalid bytes.
    private static readonly UTF8Encoding Utf8 = new(encoderShouldEmitUTF8Identifier: true, throwOnInvalidBytes: true);

    /// <summary>Uses the encoding of the byte order mark, or else the declared one, or else UTF-8. The reader owns the stream.</summary>
    public static StreamReader Open(Stream input, Encoding? declared = null) => new(input, declared ?? Utf8);

    /// <summary>Returns the named encoding, which may be a code page of Windows, or null if it is unknown.</summary>
    public static Encoding? FindEncoding(string name)
    {
        try
        {
            return name.Equals("utf8", StringComparison.OrdinalIgnoreCase)
                ? Utf8
                : CodePagesEncodingProvider.Instance.GetEncoding(name, EncoderFallback.ExceptionFallback, DecoderFallback.ExceptionFallback)
                    ?? Encoding.GetEncoding(name, EncoderFallback.ExceptionFallback, DecoderFallback.ExceptionFallback);
        }
        catch (Exception unknown) when (unknown is ArgumentException or NotSupportedException)
        {
            return null;
        }
    }

    /// <summary>Skips the byte order mark of JSON that is parsed in place, which .NET's parser of bytes would refuse.</summary>
    public static ReadOnlySpan<byte> WithoutMark(ReadOnlySpan<byte> json) =>
        json.StartsWith(Encoding.UTF8.Preamble) ? json[Encoding.UTF8.Preamble.Length..] : json;
}
