using System.Buffers;
using System.Buffers.Text;
using System.Globalization;
using System.Text;
using System.Text.Json;
using StreamCoord.Records;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>Writes records as CSV (RFC 4180). Text that a spreadsheet would evaluate gets a leading apostrophe.</summary>
/// <param name="output">Receives the rows.</param>
/// <param name="sendAsync">Called after each piece of a cell, so that a large value is not buffered.</param>
/// <param name="decoder">If set, keys and values are written in their readable form.</param>
internal sealed class CsvExport(IBufferWriter<byte> output, Func<ValueTask> sendAsync, RecordDecoder? decoder)
{
    // A multiple of 3, so that only the last piece of base64 is padded.
    private const int PieceBytes = 48 * 1024;
    private const int FieldsMax = 500;

    private readonly ArrayBufferWriter<byte> _headers = new();

    // The fields of the value that have a column of their own. Null until the header row is written.
    private string[]? _fields;

    private bool IsForSpreadsheet => decoder is { IsReadable: true };

    /// <summary>Writes the header row of an export without records.</summary>
    public Task EndAsync() => _fields is null ? BeginAsync([]) : Task.CompletedTask;

    public async ValueTask WriteAsync(TopicPartition partition, RecordSlice record, string? transaction)
    {
        using PartReader? key = Read(partition.Topic, record, isKey: true);
        using PartReader? value = Read(partition.Topic, record, isKey: false);
        if (_fields is null)
        {
            await BeginAsync(IsForSpreadsheet ? FindFields(partition.Topic, value) : []);
        }
        await WriteCellAsync(Encoding.UTF8.GetBytes(partition.Topic), isText: true);
        Encoding.UTF8.GetBytes(FormattableString.Invariant($",{partition.Partition},{record.Offset},{record.TimestampMs},"), output);
        await WriteTextOrBase64Async(ReadableOf(record.Key, key));
        await WriteTextOrBase64Async(ReadableOf(record.Value, value));
        await WriteCellAsync(HeadersOf(record, transaction), isText: true);
        string? problem = transaction is null ? value?.Problem ?? key?.Problem : $"Its transaction is {transaction}.";
        await EndRowAsync(IsForSpreadsheet ? [TimeOf(record.TimestampMs), problem, .. FieldsOf(value)] : []);
    }

    private static ReadOnlyMemory<byte>? ReadableOf(ReadOnlyMemory<byte>? bytes, PartReader? reader) =>
        reader is { Schema: not null } ? reader.Json
        : reader is { Format: not (ByteFormat.Text or ByteFormat.Json) } && bytes is { Length: <= RecordDecoder.WholeBytesMax } small
            ? Encoding.UTF8.GetBytes(reader.Format.Print(small.Span))
        : bytes;

    private static string? TimeOf(long timestampMs) =>
        timestampMs >= 0 && timestampMs <= DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()
            ? DateTimeOffset.FromUnixTimeMilliseconds(timestampMs).ToString("yyyy-MM-dd HH:mm:ss.fff", CultureInfo.InvariantCulture)
            : null;

    // Those of the first record, then those that the topic's latest schema adds.
    private IEnumerable<string> FindFields(string topic, PartReader? first) =>
        new[] { first?.Schema?.Parsed, decoder!.FindLatest(topic) }
            .SelectMany(schema => schema?.ListMembers(first?.Message) ?? [])
            .Distinct();

    private async Task BeginAsync(IEnumerable<string> fields)
    {
        _fields = [.. fields.Take(FieldsMax)];
        // Without a byte order mark, Excel does not read UTF-8.
        output.Write(IsForSpreadsheet ? Encoding.UTF8.Preamble : []);
        output.Write("topic,partition,offset,timestamp,key,key_base64,value,value_base64,headers"u8);
        await EndRowAsync(IsForSpreadsheet ? ["time", "problem", .. _fields.Select(name => $"value.{name}")] : []);
    }

    private PartReader? Read(string topic, in RecordSlice record, bool isKey)
    {
        if (decoder is null || (isKey ? record.Key : record.Value) is not { } bytes)
        {
            return null;
        }
        var reader = new PartReader(decoder, topic, isKey);
        reader.Read(bytes.Span, record.Headers);
        return reader;
    }

    private string?[] FieldsOf(PartReader? value)
    {
        using JsonDocument? document = value?.Schema is null ? null : JsonDocument.Parse(value.Json, new() { MaxDepth = int.MaxValue });
        return Array.ConvertAll(_fields!, name =>
            document?.RootElement is { ValueKind: JsonValueKind.Object } root && root.TryGetProperty(name, out JsonElement field)
                ? field.ToString()
                : null
        );
    }

    private async ValueTask EndRowAsync(string?[] cells)
    {
        foreach (string? cell in cells)
        {
            output.Write(","u8);
            await WriteCellAsync(Encoding.UTF8.GetBytes(cell?.Replace('\0', '\uFFFD') ?? ""), isText: true);
        }
        output.Write("\r\n"u8);
    }

    // A negative number is no formula, and could not be added up with an apostrophe.
    private static bool IsNumber(ReadOnlySpan<byte> text) =>
        text is [(byte)'-', (>= (byte)'0' and <= (byte)'9') or (byte)'.', ..]
        && Utf8Parser.TryParse(text, out double _, out int length)
        && length == text.Length;

    // Spreadsheets skip leading white space, and some accept the full-width forms of the signs.
    private static bool IsFormula(ReadOnlySpan<byte> text)
    {
        Rune.DecodeFromUtf8(text.TrimStart((byte)' '), out Rune first, out _);
        return first.Value is '=' or '+' or '-' or '@' or '\uFF1D' or '\uFF0B' or '\uFF0D' or '\uFF20'
            || Rune.IsControl(first)
            || Rune.IsWhiteSpace(first);
    }

    private ReadOnlyMemory<byte> HeadersOf(in RecordSlice record, string? transaction)
    {
        _headers.ResetWrittenCount();
        if (record.HeaderCount > 0 || transaction is not null)
        {
            using var writer = new Utf8JsonWriter(_headers, JsonReply.WriterOptions);
            RecordJson.WriteHeaders(writer, record.Headers, transaction);
        }
        return _headers.WrittenMemory;
    }

    private async ValueTask WriteTextOrBase64Async(ReadOnlyMemory<byte>? bytes)
    {
        bool isText = ByteFormats.IsText(bytes.GetValueOrDefault().Span);
        output.Write(isText ? ""u8 : ","u8);
        if (bytes is { } present)
        {
            await WriteCellAsync(present, isText);
        }
        output.Write(isText ? ",,"u8 : ","u8);
    }

    private async ValueTask WriteCellAsync(ReadOnlyMemory<byte> bytes, bool isText)
    {
        bool isFormula = isText ? IsFormula(bytes.Span) && !IsNumber(bytes.Span) : Convert.ToBase64String(bytes.Span[..1]).StartsWith('+');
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
