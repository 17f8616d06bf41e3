using System.Globalization;
using System.Text.Json;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using StreamCoord.Clocks;

namespace StreamCoord.Schemas.Formats.Protobuf;

/// <summary>Follows a search's path through a message. Pure.</summary>
internal static class ProtobufPaths
{
    /// <summary>Accepts a field's name in the .proto file and in JSON, quoted numbers, and numbers for enums.</summary>
    public static FieldQuery? Resolve(ProtoMessage root, FieldQuery query)
    {
        PathStep[] steps = [.. query.Steps];
        var field = new ProtoField { Message = root };
        bool isCollection = false;
        for (int i = 0; i < steps.Length; i++)
        {
            string? name = steps[i].Name;
            if (isCollection && field.IsMap == (name is not null))
            {
                (field, isCollection) = (field.IsMap ? field.Message!.Fields[1] : field, false);
            }
            else if (!isCollection && (IsFreeForm(field.Message) || name is ['[', ..]))
            {
                return query with { Steps = steps };
            }
            else if (
                !isCollection
                && field.Message is { Form: JsonForm.Ordinary } message
                && message.ByName.TryGetValue(name ?? "", out var member)
            )
            {
                (field, isCollection, steps[i]) = (member, member.IsRepeated, new PathStep(member.JsonName));
            }
            else
            {
                return null;
            }
        }

        return new(steps, Respell(field, query.Literal?.ToString()) is { } literal ? JsonElement.Parse(literal) : query.Literal);
    }

    private static bool IsFreeForm(ProtoMessage? message) =>
        message is { Form: JsonForm.Any or JsonForm.Value } or { Form: JsonForm.OnlyField, Fields: [{ IsRepeated: true }] };

    private static string? Respell(ProtoField field, string? text) =>
        field switch
        {
            { Message: { Form: JsonForm.OnlyField, Fields: [var wrapped] } } => Respell(wrapped, text),
            { Message.Form: JsonForm.Timestamp } when GivenTimes.Parse(text) is { } time => JsonFormatter.Default.Format(
                time.ToTimestamp()
            ),
            { Enum: { } type }
                when int.TryParse(text, CultureInfo.InvariantCulture, out int number) && type.Names.TryGetValue(number, out string? name) =>
                $"\"{name}\"",
            { IsNumeric: true } when decimal.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out decimal number) =>
                number.ToString(CultureInfo.InvariantCulture),
            _ => null,
        };
}
