using System.Buffers;
using System.IO.Pipelines;
using System.Text;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>
/// Opens an import's body, in any encoding, as UTF-8 without a byte order mark. Its only side effect is reading the body.
/// </summary>
internal static class ImportText
{
    private const int StartBytes = 4;
    private const int BufferBytes = 64 * 1024;
    private const string OrAsBytes = "or import the raw bytes with the content type application/octet-stream.";

    /// <summary>Returns the body itself if no conversion is needed, otherwise a transcoding reader that the caller must complete.</summary>
    /// <exception cref="RequestException">The body is not text, or its encoding is not known.</exception>
    public static async ValueTask<PipeReader> OpenAsync(PipeReader body, ImportFormat format, CancellationToken stop)
    {
        if (format.Kind == ImportKind.Bytes)
        {
            return body;
        }
        ReadResult read = await body.ReadAtLeastAsync(StartBytes, stop);
        byte[] start = read.Buffer.Slice(0, Math.Min(StartBytes, read.Buffer.Length)).ToArray();
        Encoding? marked = FindMarkedEncoding(start);
        body.AdvanceTo(read.Buffer.GetPosition(marked?.Preamble.Length ?? 0));
        Encoding? encoding = marked ?? format.Encoding;
        if (encoding is null && ProblemOf(start) is { } problem)
        {
            RequestException.Throw(GatewayErrors.InvalidRequest(problem));
        }
        return encoding is null or UTF8Encoding
            ? body
            : PipeReader.Create(
                Encoding.CreateTranscodingStream(body.AsStream(leaveOpen: true), encoding, Encoding.UTF8),
                new StreamPipeReaderOptions(bufferSize: BufferBytes)
            );
    }

    // Records are stored as UTF-8, so a reader would decode most bodies only for them to be encoded again. It gets just the first bytes.
    private static Encoding? FindMarkedEncoding(byte[] start)
    {
        using StreamReader reader = StrictText.Open(new MemoryStream(start), Encoding.Latin1);
        reader.Peek();
        return reader.CurrentEncoding.Preamble.IsEmpty ? null : StrictText.FindEncoding(reader.CurrentEncoding.WebName);
    }

    private static string? ProblemOf(ReadOnlySpan<byte> start) =>
        start switch
        {
            [0x1f, 0x8b, ..] => $"The body is compressed with gzip. Set the header Content-Encoding: gzip, decompress it, {OrAsBytes}",
            [0x28, 0xb5, 0x2f, 0xfd] or [0xfd, (byte)'7', (byte)'z', (byte)'X'] => $"The body is compressed. Decompress it, {OrAsBytes}",
            [(byte)'P', (byte)'K', 3, 4] or [0xd0, 0xcf, 0x11, 0xe0] =>
                $"The body is a zip archive, spreadsheet or office document. Save it as text or CSV, {OrAsBytes}",
            [not 0, 0, not 0, 0] =>
                $"The body seems to be UTF-16 without a byte order mark. Set charset=utf-16 in the content type, {OrAsBytes}",
            [0, not 0, 0, not 0] =>
                $"The body seems to be UTF-16 without a byte order mark. Set charset=utf-16BE in the content type, {OrAsBytes}",
            _ => null,
        };
}
