using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using Google.Protobuf;
using static StreamCoord.Schemas.Formats.Protobuf.MessageScanner;

namespace StreamCoord.Schemas.Formats.Protobuf;

/// <summary>Writes one record in the proto3 JSON mapping. Fields without presence are written with their defaults.</summary>
internal readonly ref struct ProtobufDecoder
{
    private readonly MessageScanner _scanner;
    private readonly SymbolTable _symbols;
    private readonly Utf8JsonWriter _json;
    private readonly JsonStyle _style;
    private readonly long _outputEnd;

    public ProtobufDecoder(
        ReadOnlySpan<byte> payload,
        SymbolTable symbols,
        Utf8JsonWriter json,
        int depthMax,
        JsonStyle style,
        List<byte>? unknown = null
    )
    {
        _style = style;
        _scanner = new MessageScanner(payload, symbols, depthMax) { Unknown = unknown };
        _symbols = symbols;
        _json = json;

        // Two bytes can stand for a message with thousands of defaults.
        _outputEnd = json.BytesCommitted + json.BytesPending + Math.Min((4 << 20) + (64L * payload.Length), 256 << 20);
    }

    /// <summary>The top-level fields to leave out: one bit for each number modulo 64.</summary>
    public ulong Skipped { get; init; }

    /// <summary>Returns the <see cref="Skipped"/> that keeps these members. An unknown name may be an extension, so it keeps all.</summary>
    public static ulong AllBut(ProtoMessage message, string[] members)
    {
        ulong kept = 0;
        foreach (string name in members)
        {
            kept |= message.ByName.TryGetValue(name, out var field) ? 1UL << field.Number : ulong.MaxValue;
        }

        return ~kept;
    }

    public void WriteMessage(ProtoMessage message, ReadOnlySpan<Slot> parts, int depth)
    {
        if (WellKnownJson.ParserOf(message) is { } parser)
        {
            var value = parser.ParseFrom(ByteString.Empty);
            foreach (var part in parts)
            {
                value.MergeFrom(_scanner.Content(part));
            }

            _json.WriteRawValue(JsonFormatter.Default.Format(value));
            return;
        }

        var slots = _scanner.Scan(message, parts, depth);
        switch (message.Form)
        {
            case JsonForm.OnlyField:
                WriteField(message.Fields[0], slots, depth);
                break;
            case JsonForm.Value:
                WriteValue(slots.IsEmpty ? message.Fields[0] : slots[0].Field, slots, depth);
                break;
            case JsonForm.Any:
                WriteAny(slots, depth);
                break;
            default:
                _json.WriteStartObject();
                WriteFields(message, slots, depth);
                _json.WriteEndObject();
                break;
        }

        _scanner.Release(slots.Length);
    }

    private void WriteFields(ProtoMessage message, ReadOnlySpan<Slot> slots, int depth)
    {
        int next = 0;
        var always = message.AlwaysInJson;
        while (!slots.IsEmpty || next < always.Length)
        {
            var field =
                next < always.Length && (slots.IsEmpty || always[next].Number <= slots[0].Field.Number) ? always[next++] : slots[0].Field;
            var values = Take(ref slots, field.Number);
            if (values.IsEmpty && field.IsRequired)
            {
                throw new SchemaException($"The record lacks the required field '{field.FullName}'.");
            }

            if (depth > 1 || (Skipped & (1UL << field.Number)) == 0)
            {
                _json.WritePropertyName(field.JsonName);
                WriteField(field, values, depth);
            }
        }
    }

    private void WriteField(ProtoField field, ReadOnlySpan<Slot> values, int depth)
    {
        if (field.IsMap)
        {
            WriteMap(field.Message!, values, depth);
        }
        else if (field.IsRepeated)
        {
            _json.WriteStartArray();
            for (int i = 0; i < values.Length; i++)
            {
                WriteValue(field, values.Slice(i, 1), depth);
            }

            _json.WriteEndArray();
        }
        else
        {
            WriteValue(field, values, depth);
        }
    }

    private void WriteMap(ProtoMessage entry, ReadOnlySpan<Slot> entries, int depth)
    {
        OrderedDictionary<string, int> lastByKey = [];
        for (int i = 0; i < entries.Length; i++)
        {
            var slots = _scanner.Scan(entry, entries.Slice(i, 1), depth);
            int count = slots.Length;
            var key = Last(Take(ref slots, 1));
            lastByKey[entry.Fields[0].IsNumeric ? Scalars.Print(entry.Fields[0], key.Bits) : Encoding.UTF8.GetString(Text(key))] = i;
            _scanner.Release(count);
        }

        _json.WriteStartObject();
        foreach (var (key, index) in lastByKey)
        {
            var slots = _scanner.Scan(entry, entries.Slice(index, 1), depth);
            int count = slots.Length;
            Take(ref slots, 1);
            _json.WritePropertyName(key);
            WriteValue(entry.Fields[1], Take(ref slots, 2), depth);
            _scanner.Release(count);
        }

        _json.WriteEndObject();
    }

    private void WriteAny(ReadOnlySpan<Slot> slots, int depth)
    {
        _json.WriteStartObject();
        string url = Encoding.UTF8.GetString(Text(Last(Take(ref slots, 1))));
        var content = Last(slots);
        if (url.Length > 0 || content.Bits > 0)
        {
            var type = WellKnownJson.TypeOfAny(_symbols, url);
            _json.WriteString("@type", url);
            if (type.Form == JsonForm.Ordinary)
            {
                var fields = _scanner.Scan(type, [content], depth + 1);
                WriteFields(type, fields, depth + 1);
                _scanner.Release(fields.Length);
            }
            else
            {
                _json.WritePropertyName("value");
                WriteMessage(type, [content], depth + 1);
            }
        }

        _json.WriteEndObject();
    }

    private void WriteValue(ProtoField field, ReadOnlySpan<Slot> values, int depth)
    {
        if (_json.BytesCommitted + _json.BytesPending > _outputEnd)
        {
            throw new SchemaException("The record is too large as JSON. Read it as binary data.");
        }

        var slot = Last(values);
        switch (field.Kind)
        {
            case FieldKind.Message or FieldKind.Group:
                WriteMessage(field.Message!, values, depth + 1);
                break;
            case FieldKind.String:
                _json.WriteStringValue(Text(slot));
                break;
            case FieldKind.Bytes:
                _json.WriteBase64StringValue(_scanner.Content(slot));
                break;
            case FieldKind.Bool:
                _json.WriteBooleanValue(slot.Bits != 0);
                break;
            case FieldKind.Float or FieldKind.Double:
                WriteReal(field.Kind, Scalars.ToReal(field.Kind, slot.Bits));
                break;
            case FieldKind.Enum when field.Enum!.IsJsonNull:
                _json.WriteNullValue();
                break;
            case FieldKind.Enum when field.Enum!.Names.TryGetValue((int)slot.Bits, out string? name):
                _json.WriteStringValue(name);
                break;
            case FieldKind.Int64
            or FieldKind.UInt64
            or FieldKind.SInt64
            or FieldKind.Fixed64
            or FieldKind.SFixed64 when _style == JsonStyle.Standard:
                _json.WriteStringValue(Scalars.Print(field, slot.Bits));
                break;
            case FieldKind.UInt64 or FieldKind.Fixed64:
                _json.WriteNumberValue(slot.Bits);
                break;
            default:
                _json.WriteNumberValue((long)Scalars.ToInteger(field.Kind, slot.Bits));
                break;
        }
    }

    private void WriteReal(FieldKind kind, double value)
    {
        if (!double.IsFinite(value))
        {
            _json.WriteStringValue(value.ToString(CultureInfo.InvariantCulture));
        }
        else if (kind == FieldKind.Float)
        {
            _json.WriteNumberValue((float)value);
        }
        else
        {
            _json.WriteNumberValue(value);
        }
    }

    private ReadOnlySpan<byte> Text(Slot slot)
    {
        var bytes = _scanner.Content(slot);
        if (Utf8.IsValid(bytes))
        {
            return bytes;
        }

        // Only proto2 allows other bytes in a string.
        return slot.Field.File.IsProto2
            ? Encoding.UTF8.GetBytes(Encoding.UTF8.GetString(bytes))
            : throw new SchemaException($"The string in field '{slot.Field.FullName}' is not valid UTF-8.");
    }
}
