using System.Text;
using System.Text.Json;
using StreamCoord.Records;
using StreamCoord.Schemas.Formats;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>The key or the value of the record that a filter is testing. Decoded when a condition needs it. Not thread-safe.</summary>
internal sealed class SearchedPart(RecordDecoder decoder, string topic, bool isKey) : IDisposable
{
    private const int HexBytesMax = 4_096;

    private readonly PartReader _reader = new(decoder, topic, isKey, JsonStyle.Searched);
    private RecordSlice _record;
    private bool _isRead;

    public bool IsNull => (isKey ? _record.Key : _record.Value) is null;

    public bool HasSchema => !IsNull && Reader.Schema is not null;

    public string? Problem => IsNull ? null : Reader.Problem;

    public SearchedJson Json =>
        Reader switch
        {
            { Schema: { } schema } => new(_reader.Json, schema.Parsed, _reader.Message),
            { Format: ByteFormat.Int32 or ByteFormat.Int64 } => new(Encoding.UTF8.GetBytes(_reader.Format.Print(Bytes.Span))),
            // The parser reports other formats by an exception, which costs as much as searching 100 records.
            _ => _reader.Format == ByteFormat.Json
            || Bytes.Span.Trim(" \t\r\n"u8) is [(byte)'{', .., (byte)'}'] or [(byte)'[', .., (byte)']']
                ? new(Bytes)
                : default,
        };

    private ReadOnlyMemory<byte> Bytes => (isKey ? _record.Key : _record.Value).GetValueOrDefault();

    private PartReader Reader
    {
        get
        {
            if (!_isRead)
            {
                _reader.Read(Bytes.Span, _record.Headers);
                _isRead = true;
            }
            return _reader;
        }
    }

    // The readable text of a number, a UUID or short bytes.
    private string? Printed =>
        Reader.Format is ByteFormat.Text or ByteFormat.Json || Bytes.Length > HexBytesMax ? null : _reader.Format.Print(Bytes.Span);

    public void MoveTo(in RecordSlice record, string[]? onlyMembers = null) =>
        (_record, _isRead, _reader.SearchedMembers) = (record, false, onlyMembers);

    /// <summary>Returns null if it could not be decoded, and its bytes do not contain the text. Only 0x… is looked for in hex.</summary>
    public bool? Contains(TextCondition text) =>
        IsNull
            ? false
            : OrUnknown(
                text.Matches(Bytes.Span)
                    || (
                        HasSchema
                            ? text.Matches(_reader.Json.Span)
                            : (_reader.Format != ByteFormat.Hex || text.IsHex) && text.Matches(Printed)
                    )
            );

    /// <summary>Compares with its bytes and its readable text. A string with a schema needs no quotes.</summary>
    public bool? IsEqualTo(byte[] text) =>
        IsNull
            ? false
            : OrUnknown(
                Bytes.Span.SequenceEqual(text)
                    || (HasSchema ? IsJsonOf(text) : Printed is { } printed && Ascii.EqualsIgnoreCase(printed, text))
            );

    public void Dispose() => _reader.Dispose();

    private bool? OrUnknown(bool isMatch) => isMatch || Problem is null ? isMatch : null;

    private bool IsJsonOf(byte[] text)
    {
        var json = new Utf8JsonReader(_reader.Json.Span);
        return _reader.Json.Span.SequenceEqual(text)
            || (json.Read() && json.TokenType == JsonTokenType.String && json.ValueTextEquals(text));
    }
}
