using System.Buffers;
using System.Text;
using System.Text.Unicode;
using StreamCoord.Api.Models;
using StreamCoord.Records;
using StreamCoord.Schemas.Registry;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>Cuts bytes of any size to what a page can show.</summary>
internal static class Previews
{
    public const int BytesDefault = 4_096;

    private const int HeadersMax = 100;
    private const int HeaderBytesMin = 128;

    public static int BytesMaxOf(HttpContext context, int max = BytesDefault) =>
        RequestParameters.Number(context, "value_bytes", BytesDefault, 0, max);

    /// <summary>The limit applies to the key, to the value, and to the first 100 headers together.</summary>
    public static RecordPreview Of(
        TopicPartition partition,
        in RecordSlice record,
        int bytesMax,
        RecordDecoder decoder,
        string? transaction = null
    )
    {
        List<HeaderPreview> headers = [];
        for (RecordHeaders all = record.Headers; headers.Count < HeadersMax && all.MoveNext(); )
        {
            RecordHeaderView header = all.Current;
            int shareBytes = Math.Max(bytesMax / record.HeaderCount, HeaderBytesMin);
            string name = Encoding.UTF8.GetString(header.NameUtf8[..Math.Min(header.NameUtf8.Length, shareBytes)]);
            headers.Add(new HeaderPreview(name, header.Value.IsNull ? null : Of(header.Value.Span, shareBytes)));
        }
        return new RecordPreview(
            partition.Topic,
            partition.Partition,
            record.Offset.Value,
            record.TimestampMs,
            Of(partition.Topic, record, isKey: true, bytesMax, decoder),
            Of(partition.Topic, record, isKey: false, bytesMax, decoder),
            headers
        )
        {
            Transaction = transaction,
        };
    }

    public static BytesPreview Of(ReadOnlySpan<byte> bytes, int bytesMax)
    {
        bool isCut = bytes.Length > bytesMax;
        ReadOnlySpan<byte> shown = isCut ? bytes[..bytesMax] : bytes;
        Span<char> text = shown.Length <= BytesDefault ? stackalloc char[shown.Length] : new char[shown.Length];
        return
            Utf8.ToUtf16(shown, text, out _, out int length, replaceInvalidSequences: false, isFinalBlock: !isCut)
            == OperationStatus.InvalidData
            ? new BytesPreview(bytes.Length, isCut, null, shown.ToArray())
            : new BytesPreview(bytes.Length, isCut, new string(text[..length]), null);
    }

    private static BytesPreview? Of(string topic, in RecordSlice record, bool isKey, int bytesMax, RecordDecoder decoder) =>
        (isKey ? record.Key : record.Value) is not { } data ? null
        : decoder.IsReadable ? Of(data.Span, bytesMax) with { Readable = decoder.Read(topic, data.Span, record.Headers, isKey, bytesMax) }
        : Of(data.Span, decoder.Decode(topic, record, isKey), bytesMax);

    private static BytesPreview Of(ReadOnlySpan<byte> bytes, Decoded? decoded, int bytesMax) =>
        decoded is { Schema: var schema } && Of(decoded.Json, bytesMax) is { Text: { } json, IsCut: var isCut }
            ? Of(bytes, bytesMax) with
            {
                Decoded = new(schema.Type.Name(), schema.Subject, schema.Version, schema.Id, json, isCut),
            }
            : Of(bytes, bytesMax);
}
