using System.Text.Json.Nodes;

namespace StreamCoord.Schemas.Formats.Protobuf;

/// <summary>Creates a value that shows every field of a message, and the first of each oneof. Single use.</summary>
internal sealed class ProtobufSample
{
    private readonly SampleBudget _budget = new();

    public JsonNode? Of(ProtoMessage message) => _budget.Visit(message, () => message.Form switch
            {
                JsonForm.Ordinary => new JsonObject(
                    message
                        .Fields.Where(IsShown)
                        .DistinctBy(field => field.JsonName)
                        .Select(field => KeyValuePair.Create(field.JsonName, Of(field)))
                ),
                JsonForm.OnlyField => Of(message.Fields[0]),
                JsonForm.Any => new JsonObject(),
                JsonForm.Timestamp => "2026-01-31T14:05:00Z",
                JsonForm.Duration => "1.5s",
                _ => "",
            });

    private bool IsShown(ProtoField field) =>
        field.IsRequired
        || (
            (field.Oneof?.Fields[0] ?? field) == field
            && _budget.Allows((object?)(field.IsMap ? field.Message!.Fields[1] : field).Message ?? field)
        );

    private JsonNode? Of(ProtoField field) => _budget.Visit(field, () => field switch
            {
                { IsMap: true, Message.Fields: [var key, var value] } => new JsonObject
                {
                    [key.IsNumeric ? Scalars.Print(key, 0) : "key"] = OneOf(value),
                },
                { IsRepeated: true } => new JsonArray(OneOf(field)),
                _ => OneOf(field),
            });

    private JsonNode? OneOf(ProtoField field) =>
        field switch
        {
            { Message: { } message } => Of(message),
            { Enum.Constants: [var first, ..] } => first.Name,
            { Kind: FieldKind.Bool } => false,
            { IsNumeric: true } => 0,
            _ => "",
        };
}
