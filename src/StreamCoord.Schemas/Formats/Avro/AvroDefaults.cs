using System.Runtime.InteropServices;
using System.Text.Json;

namespace StreamCoord.Schemas.Formats.Avro;

/// <summary>Checks default values. Unlike a value in a record, a default does not name its union branch.</summary>
internal static class AvroDefaults
{
    public static void Validate(List<AvroType> records, AvroLimits limits)
    {
        foreach (AvroType type in records)
        {
            foreach (AvroField field in type.Fields)
            {
                if (field.Default is { } value && !Fits(field.Type, value, limits, 1))
                {
                    throw new SchemaException(
                        $"Invalid default for field '{type.Name}.{field.Name}'. Use a value of its type, {field.Type.Name}."
                    );
                }
            }
        }
    }

    public static bool Fits(AvroType type, JsonElement value, AvroLimits limits, int depth)
    {
        limits.Enter(depth);
        return (type.Kind, value.ValueKind) switch
        {
            (AvroKind.Union, _) => type.Children.Any(branch => Fits(branch, value, limits, depth + 1)),
            (AvroKind.Array, JsonValueKind.Array) => value.EnumerateArray().All(item => Fits(type.Children[0], item, limits, depth + 1)),
            (AvroKind.Map, JsonValueKind.Object) => value
                .EnumerateObject()
                .All(item => Fits(type.Children[0], item.Value, limits, depth + 1)),
            (AvroKind.Record, JsonValueKind.Object) => FitsRecord(type, value, limits, depth),
            _ => HasJsonType(type.Kind, value),
        };
    }

    /// <summary>Checks only the outermost JSON value. Java also accepts any string as the default of an enum or fixed field.</summary>
    public static bool HasJsonType(AvroKind kind, JsonElement value) =>
        (kind, value.ValueKind) switch
        {
            (AvroKind.Null, JsonValueKind.Null) or (AvroKind.Boolean, JsonValueKind.True or JsonValueKind.False) => true,
            (AvroKind.Int, JsonValueKind.Number) => value.TryGetInt32(out _),
            (AvroKind.Long, JsonValueKind.Number) => value.TryGetInt64(out _),
            (AvroKind.Float or AvroKind.Double, JsonValueKind.Number) => true,
            (AvroKind.Float or AvroKind.Double, JsonValueKind.String) => value.ValueEquals("NaN")
                || value.ValueEquals("Infinity")
                || value.ValueEquals("-Infinity"),
            (AvroKind.String or AvroKind.Bytes or AvroKind.Enum or AvroKind.Fixed, JsonValueKind.String) => true,
            (AvroKind.Array, JsonValueKind.Array) or (AvroKind.Map or AvroKind.Record, JsonValueKind.Object) => true,
            _ => false,
        };

    private static bool FitsRecord(AvroType type, JsonElement value, AvroLimits limits, int depth)
    {
        limits.Spend(type.Fields.Length);
        limits.SpendOnText(JsonMarshal.GetRawUtf8Value(value).Length);
        bool[] isGiven = new bool[type.Fields.Length];
        foreach (JsonProperty property in value.EnumerateObject())
        {
            int index = type.IndexOf(property.Name);
            if (index >= 0)
            {
                isGiven[index] = true;
                if (!Fits(type.Fields[index].Type, property.Value, limits, depth + 1))
                {
                    return false;
                }
            }
        }

        return type.Fields.Index().All(entry => isGiven[entry.Index] || entry.Item.Default is not null);
    }
}
