using System.Buffers;
using System.Buffers.Text;
using System.Globalization;
using System.Text;
using System.Text.Json;
using CsvHelper;
using StreamCoord.Records;
using StreamCoord.Records.Compression;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>Writes records as CSV (RFC 4180). Text that a spreadsheet would evaluate gets a leading apostrophe.</summary>
/// <param name="download">Receives the rows.</param>
/// <param name="decoder">If set, keys and values are written in their readable form.</param>
internal sealed class CsvExport(Download download, RecordDecoder? decoder) : IDisposable
{
    private const int FieldsMax = 500;

    private static readonly string[] Columns =
    [
        "topic",
        "partition",
        "offset",
        "timestamp",
        "key",
        "key_base64",
        "value",
        "value_base64",
        "headers",
    ];

    // Without a byte order mark, Excel does not read UTF-8.
    private readonly CsvWriter _csv = CsvWriter.Create(
        new PieceStream(download),
        new CsvWriterOptions { WriteByteOrderMark = decoder is { IsReadable: true } }
    );
    private readonly ArrayBufferWriter<byte> _headers = new();

    // The fields of the value that have a column of their own. Null until the header row is written.
    private string[]? _fields;

    private bool IsForSpreadsheet => decoder is { IsReadable: true };

    /// <summary>Passes the remaining rows to the download. An export without records gets its header row.</summary>
    public async Task EndAsync()
    {
        await (_fields is null ? BeginAsync([]) : Task.CompletedTask);
        await _csv.FlushAsync();
    }

    public void Dispose() => _csv.Dispose();

    public async ValueTask WriteAsync(TopicPartition partition, RecordSlice record, string? transaction)
    {
        using PartReader? key = Read(partition.Topic, record, isKey: true);
        using PartReader? value = Read(partition.Topic, record, isKey: false);
        if (_fields is null)
        {
            await BeginAsync(IsForSpreadsheet ? FindFields(partition.Topic, value) : []);
        }
        WriteText(Encoding.UTF8.GetBytes(partition.Topic));
        _csv.WriteField(partition.Partition);
        _csv.WriteField(record.Offset);
        _csv.WriteField(record.TimestampMs);
        WriteTextOrBase64(ReadableOf(record.Key, key));
        WriteTextOrBase64(ReadableOf(record.Value, value));
        WriteText(HeadersOf(record, transaction).Span);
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
        Array.ForEach(Columns, _csv.WriteField);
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

    private ValueTask EndRowAsync(string?[] cells)
    {
        foreach (string? cell in cells)
        {
            WriteText(Encoding.UTF8.GetBytes(cell?.Replace('\0', '\uFFFD') ?? ""));
        }
        return _csv.EndRecordAsync();
    }

    // A negative number is no formula, and could not be added up with an apostrophe.
    private static bool IsNumber(ReadOnlySpan<byte> text) =>
        text is [(byte)'-', (>= (byte)'0' and <= (byte)'9') or (byte)'.', ..]
        && Utf8Parser.TryParse(text, out double _, out int length)
        && length == text.Length;

    // Spreadsheets skip leading white space, and some accept the full-width forms of the signs. CsvHelper's own check knows only ASCII.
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

    // A missing part has two cells without quotes, which tells it from an empty one.
    private void WriteTextOrBase64(ReadOnlyMemory<byte>? bytes)
    {
        if (bytes is { } binary && !ByteFormats.IsText(binary.Span))
        {
            string base64 = Convert.ToBase64String(binary.Span);
            _csv.WriteField("");
            _csv.WriteField(base64.StartsWith('+') ? $"'{base64}" : base64, CsvQuoting.Always);
            return;
        }
        if (bytes is { } text)
        {
            WriteText(text.Span);
        }
        else
        {
            _csv.WriteField("");
        }
        _csv.WriteField("");
    }

    private void WriteText(ReadOnlySpan<byte> text)
    {
        bool isFormula = IsFormula(text) && !IsNumber(text);

        // Text is always quoted, which CsvHelper can force only for a string. Text with a quote, such as JSON, is quoted anyway.
        if (!isFormula && text.Contains((byte)'"'))
        {
            _csv.WriteField(text);
            return;
        }
        _csv.WriteField((isFormula ? "'" : "") + Encoding.UTF8.GetString(text), CsvQuoting.Always);
    }

    /// <summary>Sends a large row in pieces, so that the response does not buffer it again.</summary>
    private sealed class PieceStream(Download target) : BufferStream(target.Buffer)
    {
        public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            for (int at = 0; at < buffer.Length; at += Download.PieceBytes)
            {
                Write(buffer.Span.Slice(at, Math.Min(Download.PieceBytes, buffer.Length - at)));
                await target.SendIfLargeAsync();
            }
        }
    }
}
