using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using StreamCoord.Schemas.Formats;
using StreamCoord.Schemas.Formats.Avro;
using StreamCoord.Schemas.Formats.Json;
using StreamCoord.Tables.Columns;

namespace StreamCoord.Tables.Decoding;

/// <summary>
/// Maps a JSON Schema to a column, and reads its values. It checks their types, but no other keyword. What has no column, or another
/// type, goes to the rest.
/// </summary>
internal sealed class JsonSource : Source
{
    private readonly JsonSource[] _parts = [];
    private readonly byte[][] _names = [];
    private readonly Dictionary<string, int> _positions = [];
    private readonly bool _isJson;

    // For Kafka Connect's types: what an integer stands for, and the scale of a decimal in Base64.
    private readonly AvroTime? _time;
    private readonly int? _scale;

    // Counts this source's objects. A field remembers in which of its parent's it has occurred last.
    private long _objects;
    private long _seenIn;

    public JsonSource(IReadOnlyList<SchemaNode> alternatives, ShapeBudget budget)
    {
        var shape = new JsonShape(alternatives);
        if (budget.HasNewTypes && shape.Connect is { } connect && TypeOf(connect, budget) is { } logical)
        {
            (Type, _time, _scale) = (
                logical,
                TimeValues.OfConnect(connect.Name),
                logical.Kind == ColumnKind.Decimal ? connect.Scale : null
            );
            return;
        }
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

        JsonSource Field(IGrouping<string, SchemaNode> property) =>
            new([.. property], budget) { Name = property.Key, HasDefault = property.Any(node => node.HasDefault) };
    }

    public override IReadOnlyList<Source> Children => _parts;

    public void ReadPayload(ReadOnlySpan<byte> payload)
    {
        if (!Utf8.IsValid(payload))
        {
            throw new SchemaException("The record is not valid JSON: it is not UTF-8.");
        }
        payload = StrictText.WithoutMark(payload);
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

    private static ColumnType? TypeOf(ConnectType type, ShapeBudget budget) =>
        type switch
        {
            { Name: ConnectType.ZonedTimestamp } => new(ColumnKind.TimestampTz),
            { Name: ConnectType.Decimal, Scale: >= 0 and <= ColumnType.PrecisionMax and int scale } => new(
                ColumnKind.Decimal,
                Math.Clamp(type.Precision ?? int.MaxValue, Math.Max(scale, 1), ColumnType.PrecisionMax),
                scale
            ),
            { Name: ConnectType.Decimal or ConnectType.VariableDecimal } => DecimalValues.OfAnyScale,
            { Name: "bytes" or "io.debezium.data.Bits" } => new(ColumnKind.Binary),
            _ => TimeValues.OfConnect(type.Name) is { } time ? new(TimeValues.KindOf(time, budget)) : null,
        };

    private static Range Skip(ref Utf8JsonReader json, long start)
    {
        json.Skip();
        return (int)start..(int)json.BytesConsumed;
    }

    private void Read(ref Utf8JsonReader json, ReadOnlySpan<byte> payload)
    {
        (long start, RestReason? reason) = (json.TokenStartIndex, null);
        switch (json.TokenType, Type.Kind)
        {
            case (JsonTokenType.Null, _):
                // In a struct, null also stands for a missing property.
                reason = Parent?.Type.Kind is ColumnKind.List or ColumnKind.Map ? null : RestReason.Spelling;
                break;
            case (_, _) when _isJson:
                Target!.Add(payload[Skip(ref json, start)]);
                break;
            case (JsonTokenType.StartObject, ColumnKind.Struct):
                // The row of an empty object would be that of a tombstone.
                reason = ReadFields(ref json, payload) == 0 && Parent is null ? RestReason.Spelling : null;
                break;
            case (JsonTokenType.StartObject, ColumnKind.Map) or (JsonTokenType.StartArray, ColumnKind.List):
                ReadItems(ref json, payload);
                break;
            case (JsonTokenType.Number, _) when _time is not null && json.TryGetInt64(out long time):
                this.AddTime(time, _time.Digits, isBounded: true);
                break;
            case (JsonTokenType.String, _) when _scale is { } scale && json.TryGetBytesFromBase64(out byte[]? unscaled):
                this.AddDecimal(unscaled, scale);
                break;
            default:
                reason = JsonScalars.Add(this, ref json);
                break;
        }
        if (reason is not null)
        {
            Range value = Skip(ref json, start);
            Rest?.Add(this, reason.Value, payload[value]);
        }
    }

    // Returns the number of properties.
    private int ReadFields(ref Utf8JsonReader json, ReadOnlySpan<byte> payload)
    {
        Begin();
        (int count, long number) = (0, ++_objects);
        // Most producers write the properties in the schema's order.
        for (int next = 0; json.Read() && json.TokenType == JsonTokenType.PropertyName; count++)
        {
            int position =
                !JsonScalars.TryReadText(json, out ReadOnlySpan<byte> name) ? -1
                : next < _names.Length && name.SequenceEqual(_names[next]) ? next
                : _positions.GetValueOrDefault(Encoding.UTF8.GetString(name), -1);
            if (position < 0)
            {
                KeepMember(ref json, payload);
                continue;
            }
            JsonSource field = _parts[position];
            field._seenIn = field._seenIn == number ? throw Repeated(field.Name) : number;
            json.Read();
            field.Read(ref json, payload);
            next = position + 1;
        }
        Target?.End();
        return count;
    }

    private void ReadItems(ref Utf8JsonReader json, ReadOnlySpan<byte> payload)
    {
        HashSet<string>? keys = null;
        Target!.Begin();
        while (json.Read() && json.TokenType is not (JsonTokenType.EndArray or JsonTokenType.EndObject))
        {
            ReadOnlySpan<byte> key = [];
            if (Type.Kind == ColumnKind.Map && !JsonScalars.TryReadText(json, out key))
            {
                KeepMember(ref json, payload);
                continue;
            }
            Target.NextItem();
            if (Type.Kind == ColumnKind.Map)
            {
                _parts[0].Target!.Add((keys ??= []).Add(json.GetString()!) ? key : throw Repeated(json.GetString()!));
                json.Read();
            }
            _parts[^1].Read(ref json, payload);
        }
        Target.End();
    }

    private void KeepMember(ref Utf8JsonReader json, ReadOnlySpan<byte> payload)
    {
        ReadOnlySpan<byte> name = json.ValueSpan;
        json.Read();
        Range value = Skip(ref json, json.TokenStartIndex);
        Rest?.AddMember(this, name, payload[value]);
    }

    private static SchemaException Repeated(string name) => new($"An object has the property '{JsonText.Shorten(name)}' twice.");
}
