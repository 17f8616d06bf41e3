using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using StreamCoord.Schemas.Formats;
using StreamCoord.Schemas.Formats.Json;
using StreamCoord.Tables.Columns;

namespace StreamCoord.Tables.Decoding;

/// <summary>
/// Maps a JSON Schema to a column, and reads its values. It checks their types, but no other keyword. Properties that an object's schema
/// does not declare are left out.
/// </summary>
internal sealed class JsonSource : Source
{
    private readonly JsonSource[] _parts = [];
    private readonly byte[][] _names = [];
    private readonly Dictionary<string, int> _positions = [];
    private readonly bool _isJson;

    public JsonSource(IReadOnlyList<SchemaNode> alternatives, ShapeBudget budget)
    {
        var shape = new JsonShape(alternatives);
        ColumnKind? kind = shape.Types switch
        {
            JsonTypes.Boolean => ColumnKind.Boolean,
            JsonTypes.Integer => ColumnKind.Long,
            JsonTypes.Number => ColumnKind.Double,
            JsonTypes.String => KindOf(shape.Format),
            _ => null,
        };
        if (shape is { Types: JsonTypes.Object, Properties: { Count: > 0 } properties })
        {
            _parts = budget.TryExpand(shape.Identity, properties.Count, () => properties.Select(Field)) ?? [];
            _names = Array.ConvertAll(_parts, part => Encoding.UTF8.GetBytes(part.Name));
            _positions = _parts.Index().ToDictionary(each => each.Item.Name, each => each.Index);
            kind = ColumnKind.Struct;
        }
        else if (shape is { Types: JsonTypes.Object, OtherProperties: [_, ..] values })
        {
            SchemaNode key = new() { Types = JsonTypes.String };
            (kind, _parts) = (
                ColumnKind.Map,
                budget.TryExpand<JsonSource>(shape.Identity, 2, () => [new([key], budget), new(values, budget)]) ?? []
            );
        }
        else if (shape is { Types: JsonTypes.Array, Items: [_, ..] items })
        {
            (kind, _parts) = (ColumnKind.List, budget.TryExpand<JsonSource>(shape.Identity, 1, () => [new(items, budget)]) ?? []);
        }
        _isJson = kind is null || (kind >= ColumnKind.Struct && _parts.Length == 0);
        Type = _isJson ? Type : new(kind!.Value);

        JsonSource Field(IGrouping<string, SchemaNode> property) => new([.. property], budget) { Name = property.Key };
    }

    public override IReadOnlyList<Source> Children => _parts;

    public void ReadPayload(ReadOnlySpan<byte> payload)
    {
        if (!Utf8.IsValid(payload))
        {
            throw new SchemaException("The record is not valid JSON: it is not UTF-8.");
        }
        var json = new Utf8JsonReader(payload, new JsonReaderOptions { MaxDepth = ValueDecoder.DepthMax });
        json.Read();
        Read(ref json, payload);
        // Throws if anything follows the value.
        json.Read();
    }

    private static ColumnKind KindOf(string? format) =>
        format switch
        {
            "date" => ColumnKind.Date,
            "date-time" => ColumnKind.TimestampTz,
            _ => ColumnKind.String,
        };

    private static ReadOnlySpan<byte> TextOf(in Utf8JsonReader json) =>
        json.ValueIsEscaped ? Encoding.UTF8.GetBytes(json.GetString()!) : json.ValueSpan;

    private void Read(ref Utf8JsonReader json, ReadOnlySpan<byte> payload)
    {
        switch (json.TokenType, Type.Kind)
        {
            case (JsonTokenType.Null, _):
                break;
            case (_, _) when _isJson:
                int start = (int)json.TokenStartIndex;
                json.Skip();
                Target!.Add(payload[start..(int)json.BytesConsumed]);
                break;
            case (JsonTokenType.True or JsonTokenType.False, ColumnKind.Boolean):
                Target!.Add(json.GetBoolean() ? 1 : 0);
                break;
            case (JsonTokenType.Number, ColumnKind.Long):
                Target!.Add(json.TryGetInt64(out long integer) ? integer : ParseInteger(json.ValueSpan));
                break;
            case (JsonTokenType.Number, ColumnKind.Double):
                Target!.AddReal(json.GetDouble());
                break;
            case (JsonTokenType.String, ColumnKind.String):
                Target!.Add(TextOf(json));
                break;
            case (JsonTokenType.String, ColumnKind.Date or ColumnKind.TimestampTz):
                AddTime(ParseTime(json.GetString()!));
                break;
            case (JsonTokenType.StartObject, ColumnKind.Struct):
                ReadFields(ref json, payload);
                break;
            case (JsonTokenType.StartObject, ColumnKind.Map) or (JsonTokenType.StartArray, ColumnKind.List):
                ReadItems(ref json, payload);
                break;
            default:
                throw new SchemaException(
                    $"The value of '{Name}' at byte {json.TokenStartIndex} does not have the type that its schema declares."
                );
        }
    }

    private void ReadFields(ref Utf8JsonReader json, ReadOnlySpan<byte> payload)
    {
        Target?.Begin();
        // Most producers write the properties in the schema's order.
        for (int next = 0; json.Read() && json.TokenType == JsonTokenType.PropertyName; )
        {
            int position =
                next < _names.Length && json.ValueTextEquals(_names[next]) ? next : _positions.GetValueOrDefault(json.GetString()!, -1);
            json.Read();
            if (position < 0)
            {
                json.Skip();
                continue;
            }
            JsonSource field = _parts[position];
            (field.Target!.IsWritten ? throw Repeated(field.Name) : field).Read(ref json, payload);
            next = position + 1;
        }
        Target?.End();
    }

    private void ReadItems(ref Utf8JsonReader json, ReadOnlySpan<byte> payload)
    {
        HashSet<string>? keys = null;
        Target!.Begin();
        while (json.Read() && json.TokenType is not (JsonTokenType.EndArray or JsonTokenType.EndObject))
        {
            Target.NextItem();
            if (json.TokenType == JsonTokenType.PropertyName)
            {
                _parts[0].Target!.Add((keys ??= []).Add(json.GetString()!) ? TextOf(json) : throw Repeated(json.GetString()!));
                json.Read();
            }
            _parts[^1].Read(ref json, payload);
        }
        Target.End();
    }

    private static SchemaException Repeated(string name) => new($"An object has the property '{JsonText.Shorten(name)}' twice.");

    // JSON Schema counts 1.0 and 1e3 as integers.
    private long ParseInteger(ReadOnlySpan<byte> text) =>
        long.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out long integer)
            ? integer
            : throw new SchemaException($"The number in '{Name}' is not an integer of 64 bits.");

    // The parser would round, perhaps into the next year.
    private static string CutToMicroseconds(string text) =>
        text.IndexOf('.', StringComparison.Ordinal) + 1 is > 0 and var first
        && text.AsSpan(first).IndexOfAnyExceptInRange('0', '9') is var end
        && (end < 0 ? text.Length - first : end) is > 6 and var digits
            ? text.Remove(first + 6, digits - 6)
            : text;

    private long ParseTime(string text) =>
        Type.Kind == ColumnKind.Date && DateOnly.TryParseExact(text, "O", out DateOnly date)
            ? date.DayNumber - DateOnly.FromDateTime(DateTime.UnixEpoch).DayNumber
        : Type.Kind != ColumnKind.Date
        && text is [_, _, _, _, '-', _, _, '-', ..]
        && DateTimeOffset.TryParse(
            CutToMicroseconds(text),
            CultureInfo.InvariantCulture,
            DateTimeStyles.AssumeUniversal,
            out DateTimeOffset time
        )
            ? time.UtcTicks / TimeSpan.TicksPerMicrosecond - DateTime.UnixEpoch.Ticks / TimeSpan.TicksPerMicrosecond
        : throw new SchemaException($"The text in '{Name}' does not have the format that its schema declares.");
}
