using System.Text;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>Character encodings that throw on invalid bytes. Pure.</summary>
internal static class TextEncodings
{
    /// <summary>Returns the named encoding, or null if it is unknown.</summary>
    public static Encoding? Find(string name)
    {
        // This provider has the Windows code pages, such as windows-1252.
        if (
            CodePagesEncodingProvider.Instance.GetEncoding(name, EncoderFallback.ExceptionFallback, DecoderFallback.ExceptionFallback) is
            { } ofWindows
        )
        {
            return ofWindows;
        }
        try
        {
            return Encoding.GetEncoding(name, EncoderFallback.ExceptionFallback, DecoderFallback.ExceptionFallback);
        }
        catch (ArgumentException)
        {
            return null;
        }
    }

    /// <summary>Detects a byte order mark. Returns its encoding (null for UTF-8) and length (0 if there is no mark).</summary>
    /// <param name="start">The first four bytes of the text, or all of a shorter text.</param>
    public static (Encoding? Encoding, int MarkBytes) OfMark(ReadOnlySpan<byte> start) =>
        start switch
        {
            [0xef, 0xbb, 0xbf, ..] => (null, 3),
            [0xff, 0xfe, 0, 0] => (Find("utf-32"), 4),
            [0, 0, 0xfe, 0xff] => (Find("utf-32BE"), 4),
            [0xff, 0xfe, ..] => (Find("utf-16"), 2),
            [0xfe, 0xff, ..] => (Find("utf-16BE"), 2),
            _ => (null, 0),
        };
}
