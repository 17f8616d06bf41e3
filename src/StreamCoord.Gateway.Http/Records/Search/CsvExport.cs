using System.Buffers;
using System.Buffers.Text;
using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using StreamCoord.Records;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>Writes records as CSV (RFC 4180). Text that a spreadsheet would evaluate gets a leading apostrophe.</summary>
/// <param name="output">Receives the rows.</param>
/// <param name="sendAsync">Called after each piece of a cell, so that a large value is not buffered.</param>
internal sealed class CsvExport(IBufferWriter<byte> output, Func<ValueTask> sendAsync)
{
    // A multiple of 3, so that only the last piece of base64 is padded.
    private const int PieceBytes = 48 * 1024;

    private readonly ArrayBufferWriter<byte> _headers = new();

    public static ReadOnlySpan<byte> Heading => "topic,partition,offset,timestamp,key,key_base64,value,value_base64,headers\r\n"u8;

    public async ValueTask WriteAsync(TopicPartition partition, RecordSlice record)
    {
        await WriteCellAsync(Encoding.UTF8.GetBytes(partition.Topic), isText: true);
        Encoding.UTF8.GetBytes(FormattableString.Invariant($",{partition.Partition},{record.Offset},{record.TimestampMs},"), output);
        await WriteTextOrBase64Async(record.Key);
        await WriteTextOrBase64Async(record.Value);
        await WriteCellAsync(HeadersOf(record), isText: true);
        output.Write("\r\n"u8);
    }

    // Spreadsheets skip leading white space, and some accept the full-width forms of the signs.
    private static bool IsFormula(ReadOnlySpan<byte> text)
    {
        Rune.DecodeFromUtf8(text.TrimStart((byte)' '), out Rune first, out _);
        return first.Value is '=' or '+' or '-' or '@' or '\uFF1D' or '\uFF0B' or '\uFF0D' or '\uFF20'
            || Rune.IsControl(first)
            || Rune.IsWhiteSpace(first);
    }

    private ReadOnlyMemory<byte> HeadersOf(in RecordSlice record)
    {
        _headers.ResetWrittenCount();
        if (record.HeaderCount > 0)
        {
            using var writer = new Utf8JsonWriter(_headers, JsonReply.WriterOptions);
            RecordJson.WriteHeaders(writer, record.Headers);
        }
        return _headers.WrittenMemory;
    }

    private async ValueTask WriteTextOrBase64Async(ReadOnlyMemory<byte>? bytes)
    {
        bool isText = Utf8.IsValid(bytes.GetValueOrDefault().Span);
        output.Write(isText ? ""u8 : ","u8);
        if (bytes is { } present)
        {
            await WriteCellAsync(present, isText);
        }
        output.Write(isText ? ",,"u8 : ","u8);
    }

    private async ValueTask WriteCellAsync(ReadOnlyMemory<byte> bytes, bool isText)
    {
        bool isFormula = isText ? IsFormula(bytes.Span) : Convert.ToBase64String(bytes.Span[..1]).StartsWith('+');
        output.Write(isFormula ? "\"'"u8 : "\""u8);
        for (int at = 0; at < bytes.Length; at += PieceBytes)
        {
            WritePiece(bytes.Span.Slice(at, Math.Min(PieceBytes, bytes.Length - at)), isText);
            await sendAsync();
        }
        output.Write("\""u8);
    }

    private void WritePiece(ReadOnlySpan<byte> piece, bool isText)
    {
        if (!isText)
        {
            Base64.EncodeToUtf8(piece, output.GetSpan(Base64.GetMaxEncodedToUtf8Length(piece.Length)), out _, out int written);
            output.Advance(written);
            return;
        }
        foreach (Range part in piece.Split((byte)'"'))
        {
            output.Write(part.Start.Value == 0 ? ""u8 : "\"\""u8);
            output.Write(piece[part]);
        }
    }
}
