using System.Text.Json;
using StreamCoord.Api.Models;
using StreamCoord.Records;
using StreamCoord.Schemas.Formats;
using StreamCoord.Schemas.Payloads;
using StreamCoord.Schemas.Registry;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>
/// Reads the keys or the values of one topic, one at a time. Its properties describe the last one. It remembers schemas and the right to
/// read them, so it must not outlive a fetch. Not thread-safe.
/// </summary>
internal sealed class PartReader(RecordDecoder decoder, string topic, bool isKey, JsonStyle style = JsonStyle.Readable) : IDisposable
{
    private const int SchemasMax = 256;

    private readonly ByteFormat? _chosen = isKey ? decoder.Formats.Key : decoder.Formats.Value;
    private readonly DecodedBuffer _buffer = new();

    // Created for the first schema id.
    private Dictionary<SchemaId, FoundSchema>? _schemas;
    private Utf8JsonWriter? _json;
    private bool? _hasSubject;
    private bool _omitsFields;

    /// <summary>If set, <see cref="Json"/> needs to have only these top-level members.</summary>
    public string[]? SearchedMembers { get; set; }

    public ByteFormat Format { get; private set; }

    /// <summary>Why it was not read with its schema or in the chosen format.</summary>
    public string? Problem { get; private set; }

    /// <summary>Null unless the format is <see cref="ByteFormat.Schema"/>.</summary>
    public FoundSchema? Schema { get; private set; }

    /// <summary>The name of its record or message, if it has a schema.</summary>
    public string? Message { get; private set; }

    /// <summary>The decoded value, if it has a schema.</summary>
    public ReadOnlyMemory<byte> Json => _buffer.Written;

    public void Read(ReadOnlySpan<byte> data, RecordHeaders headers)
    {
        if (_chosen is { } chosen and not ByteFormat.Schema)
        {
            Problem = chosen.Check(data);
        }
        else if (TryDecode(data, headers))
        {
            Format = ByteFormat.Schema;
            return;
        }
        else if (_chosen is not null)
        {
            Problem ??= "It has no schema id.";
        }
        Format =
            Problem is null ? _chosen ?? ByteFormats.Guess(data)
            : ByteFormats.IsText(data) ? ByteFormat.Text
            : ByteFormat.Hex;
    }

    /// <summary>Returns false if the bytes name no schema that the caller may read, or do not match it.</summary>
    public bool TryDecode(ReadOnlySpan<byte> data, RecordHeaders headers)
    {
        (Schema, Problem) = (null, null);
        NullableBytes header = headers.FindLast(SchemaId.HeaderOf(isKey));
        if (decoder.ReadId(data, header) is not { } id)
        {
            return false;
        }
        FoundSchema found = Find(id);
        Problem = found.Problem ?? Decode(found, header.IsNull ? data[id.SizeBytes..] : [.. header.Span[id.SizeBytes..], .. data]);
        Schema = Problem is null ? found : null;
        // A large number or a UUID can begin like a schema id, and even match the schema of the values.
        bool isDoubtful =
            Schema is null
            || (isKey && style != JsonStyle.Standard && Schema.Version!.Subject.EndsWith("-value", StringComparison.Ordinal));
        if (
            isDoubtful
            && header.IsNull
            && _chosen is null
            && ByteFormats.OfSize(data.Length) != ByteFormat.Hex
            && !(_hasSubject ??= decoder.HasSubject(topic, isKey))
        )
        {
            (Schema, Problem) = (null, null);
        }
        return Schema is not null;
    }

    /// <summary>Describes the bytes that were read last. Numbers and UUIDs are never cut.</summary>
    public ReadablePreview Preview(ReadOnlySpan<byte> data, int bytesMax)
    {
        if (Format is ByteFormat.Text or ByteFormat.Json or ByteFormat.Schema)
        {
            BytesPreview text = Previews.Of(Schema is null ? data : Json.Span, bytesMax);
            SchemaUse? use = Schema?.Version is { } version
                ? new(
                    version.Type.Name(),
                    version.Subject,
                    version.Version,
                    version.Id,
                    version.Type == SchemaType.Protobuf ? Message : null
                )
                : null;
            return new(Format.Name(), text.Text!, text.IsCut, use, Problem) { OmitsFields = use is not null && _omitsFields };
        }
        bool isCut = Format == ByteFormat.Hex && data.Length > bytesMax;
        return new(Format.Name(), Format.Print(isCut ? data[..bytesMax] : data), isCut, null, Problem);
    }

    public void Dispose()
    {
        _json?.Reset();
        _json?.Dispose();
        _buffer.Dispose();
    }

    private FoundSchema Find(SchemaId id)
    {
        if (!(_schemas ??= []).TryGetValue(id, out FoundSchema? found))
        {
            found = decoder.FindSchema(id, topic, isKey);
            _ = _schemas.Count < SchemasMax && _schemas.TryAdd(id, found);
        }
        return found;
    }

    private string? Decode(FoundSchema schema, ReadOnlySpan<byte> payload)
    {
        if (payload.Length > DecodedBuffer.BytesMax)
        {
            return $"It has more than {DecodedBuffer.BytesMax} bytes, which is too large to decode.";
        }
        try
        {
            (_json ??= new Utf8JsonWriter(_buffer, JsonReply.WriterOptions)).Reset();
            _buffer.Clear();
            if (SearchedMembers is null)
            {
                _omitsFields = !schema.Parsed!.DecodeWhole(payload, _json, style);
            }
            else
            {
                schema.Parsed!.DecodeMembers(payload, _json, SearchedMembers);
            }
            _json.Flush();
            Message = schema.Parsed.ReadName(payload).Name;
            return null;
        }
        catch (SchemaException mismatch)
        {
            return $"It cannot be read with version {schema.Version!.Version} of '{schema.Version.Subject}'. {mismatch.Message}";
        }
    }
}
