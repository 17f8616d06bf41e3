using System.Text.Json;
using System.Text.Json.Nodes;

namespace StreamCoord.Schemas.Formats.Avro;

/// <summary>Creates a readable value that shows every field of a type. Single use.</summary>
internal sealed class AvroSample
{
    private const int FixedBytesMax = 256;

    private readonly SampleBudget _budget = new();

    public JsonNode? Of(AvroType type) =>
        _budget.Visit(type, () => type.Scalar.Example is { } example ? JsonNode.Parse(example) : Create(type));

    private JsonNode? Create(AvroType type) =>
        type.Kind switch
        {
            AvroKind.Null => null,
            AvroKind.Boolean => false,
            AvroKind.String => "",
            AvroKind.Bytes or AvroKind.Fixed => "0x" + new string('0', 2 * Math.Min(type.Size, FixedBytesMax)),
            AvroKind.Enum => type.Symbols.FirstOrDefault(),
            AvroKind.Array => _budget.Allows(type.Children[0]) ? new JsonArray(Of(type.Children[0])) : [],
            AvroKind.Map => _budget.Allows(type.Children[0]) ? new JsonObject { ["key"] = Of(type.Children[0]) } : [],
            AvroKind.Record => new JsonObject(type.Fields.Select(field => KeyValuePair.Create(field.Name, OfField(field)))),
            AvroKind.Union => OfUnion(type),
            _ => 0,
        };

    // Other defaults are written differently from readable values, or would hide the fields of their type.
    private JsonNode? OfField(AvroField field) =>
        (field.Type, field.Default) switch
        {
            ({ Kind: AvroKind.String, Scalar.Example: null }, { ValueKind: JsonValueKind.String } text) => JsonValue.Create(text),
            ({ Kind: AvroKind.Boolean }, { ValueKind: JsonValueKind.True }) => true,
            ({ Kind: AvroKind.Int or AvroKind.Long, Scalar.Example: null }, { ValueKind: JsonValueKind.Number } number)
                when number.TryGetInt32(out int value) => value,
            _ => Of(field.Type),
        };

    private JsonNode? OfUnion(AvroType type)
    {
        AvroType? branch = Array.Find(type.Children, each => each.Kind != AvroKind.Null && _budget.Allows(each))
            ?? type.Children.MinBy(each => each.Kind);
        return branch is null ? null
            : type.Union.NeedsName(branch) == true ? new JsonObject { [branch.Name] = Of(branch) }
            : Of(branch);
    }
}
