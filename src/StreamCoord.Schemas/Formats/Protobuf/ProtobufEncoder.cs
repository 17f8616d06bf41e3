using System.Globalization;
using System.Text;
using System.Text.Json;
using Google.Protobuf;

namespace StreamCoord.Schemas.Formats.Protobuf;

/// <summary>Encodes one value of the proto3 JSON mapping. Fields are written by number, so equal keys get the same partition.</summary>
internal sealed class ProtobufEncoder(SymbolTable symbols, WireWriter writer, int depthMax)
{
    public void WriteMessage(ProtoMessage message, JsonElement value, int depth)
    {
        Limits.CheckDepth(depth, depthMax);
        switch (message.Form)
        {
            case JsonForm.Ordinary:
                WriteFields(message, value, depth, isInAny: false);
                break;
            case JsonForm.OnlyField:
                WriteField(message.Fields[0], value, depth);
                break;
            case JsonForm.Value:
                WriteValue(message.ByName[ValueFieldName(value.ValueKind)], value, depth);
                break;
            case JsonForm.Any:
                WriteAny(message, value, depth);
                break;
            default:
                Expect(message, value, JsonValueKind.String);
                writer.Raw(WellKnownJson.ParserOf(message)!.ParseJson(value.GetRawText()).ToByteArray());
                break;
        }
    }

    private static string ValueFieldName(JsonValueKind kind) =>
        kind switch
        {
            JsonValueKind.Null => "null_value",
            JsonValueKind.Number => "number_value",
            JsonValueKind.String => "string_value",
            JsonValueKind.Object => "struct_value",
            JsonValueKind.Array => "list_value",
            _ => "bool_value",
        };

    private void WriteFields(ProtoMessage message, JsonElement value, int depth, bool isInAny)
    {
        Expect(message, value, JsonValueKind.Object);
        List<(ProtoField Field, JsonElement Value)> members = [];
        HashSet<ProtoNode> seen = [];
        foreach (var property in value.EnumerateObject())
        {
            if (isInAny && property.NameEquals("@type"))
            {
                continue;
            }

            var field = FindField(message, property.Name);
            bool isNullAValue = !field.IsRepeated && field is { Message.Form: JsonForm.Value } or { Enum.IsJsonNull: true };
            if (property.Value.ValueKind != JsonValueKind.Null || isNullAValue)
            {
                var place = (ProtoNode?)field.Oneof ?? field;
                if (!seen.Add(place))
                {
                    throw Mismatch(place, "set it only once");
                }

                members.Add((field, property.Value));
            }
        }

        if (Array.Find(message.Required, field => !seen.Contains(field)) is { } missing)
        {
            throw Mismatch(missing, "set this required field");
        }

        members.Sort(static (a, b) => a.Field.Number.CompareTo(b.Field.Number));
        foreach (var member in members)
        {
            WriteField(member.Field, member.Value, depth);
        }
    }

    private ProtoField FindField(ProtoMessage message, string name) =>
        name is ['[', .. var fullName, ']'] && symbols.Find(fullName) is ProtoField found && found.Extendee == message
            ? found
            : message.ByName.GetValueOrDefault(name) ?? throw Mismatch(message, $"remove the unknown field '{name}'");

    private void WriteAny(ProtoMessage any, JsonElement value, int depth)
    {
        Expect(any, value, JsonValueKind.Object);
        if (value.GetPropertyCount() == 0)
        {
            return;
        }

        if (!value.TryGetProperty("@type", out var url))
        {
            throw Mismatch(any, "add '@type'");
        }

        WriteValue(any.Fields[0], url, depth);
        var type = WellKnownJson.TypeOfAny(symbols, url.GetString()!);
        int start = writer.Begin(any.Fields[1]);
        if (type.Form == JsonForm.Ordinary)
        {
            WriteFields(type, value, depth + 1, isInAny: true);
        }
        else
        {
            WriteMessage(type, value.TryGetProperty("value", out var content) ? content : throw Mismatch(any, "add 'value'"), depth + 1);
        }

        writer.End(any.Fields[1], start);
    }

    private void WriteField(ProtoField field, JsonElement value, int depth)
    {
        if (!field.IsRepeated)
        {
            WriteValue(field, value, depth);
            return;
        }

        Expect(field, value, field.IsMap ? JsonValueKind.Object : JsonValueKind.Array);
        if (field.IsMap)
        {
            foreach (var entry in value.EnumerateObject())
            {
                int start = writer.Begin(field);
                WriteScalar(field.Message!.Fields[0], entry.Name);
                WriteValue(field.Message.Fields[1], entry.Value, depth);
                writer.End(field, start);
            }
        }
        else if (field.IsPacked && value.GetArrayLength() > 0)
        {
            int start = writer.Begin(field);
            foreach (var item in value.EnumerateArray())
            {
                writer.Number(field.Wire, BitsOf(field, TextOf(field, item)));
            }

            writer.End(field, start);
        }
        else
        {
            foreach (var item in value.EnumerateArray())
            {
                WriteValue(field, item, depth);
            }
        }
    }

    private void WriteValue(ProtoField field, JsonElement value, int depth)
    {
        if (field.Message is not { } message)
        {
            WriteScalar(field, TextOf(field, value));
            return;
        }

        int start = writer.Begin(field);
        WriteMessage(message, value, depth + 1);
        writer.End(field, start);
    }

    private void WriteScalar(ProtoField field, string text)
    {
        bool keepsDefault = field.HasPresence || field.IsRepeated;
        if (field.IsNumeric)
        {
            ulong bits = BitsOf(field, text);
            if (bits != 0 || keepsDefault)
            {
                writer.Field(field, bits);
            }
        }
        else if (text.Length > 0 || keepsDefault)
        {
            writer.Field(field, field.Kind == FieldKind.String ? Encoding.UTF8.GetBytes(text) : FromBase64(field, text));
        }
    }

    private static byte[] FromBase64(ProtoField field, string text)
    {
        string standard = text.Replace('-', '+').Replace('_', '/').PadRight((text.Length + 3) / 4 * 4, '=');
        byte[] bytes = new byte[standard.Length / 4 * 3];
        return Convert.TryFromBase64String(standard, bytes, out int size) ? bytes[..size] : throw Mismatch(field, "use base64");
    }

    private static string TextOf(ProtoField field, JsonElement value) =>
        value.ValueKind switch
        {
            JsonValueKind.String => value.GetString()!,
            JsonValueKind.Number or JsonValueKind.True or JsonValueKind.False when field.IsNumeric => value.GetRawText(),
            JsonValueKind.Null when field.Enum is { IsJsonNull: true } => "0",
            _ => throw WrongType(field),
        };

    private static ulong BitsOf(ProtoField field, string text)
    {
        if (field.Kind == FieldKind.Bool)
        {
            return text switch
            {
                "true" => 1UL,
                "false" => 0UL,
                _ => throw WrongType(field),
            };
        }

        if (field.Kind is FieldKind.Float or FieldKind.Double)
        {
            ulong bits = double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out double real)
                ? Scalars.FromReal(field.Kind, real)
                : throw WrongType(field);
            return double.IsFinite(Scalars.ToReal(field.Kind, bits)) || text is "NaN" or "Infinity" or "-Infinity"
                ? bits
                : throw WrongType(field);
        }

        if (field.Enum is not null && field.Enum.Numbers.TryGetValue(text, out int number))
        {
            return (ulong)number;
        }

        return
            Int128.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var integer)
            && Scalars.FromInteger(field.Kind, integer) is { } encoded
            && (field.Enum is not { IsClosed: true } closed || closed.Names.ContainsKey((int)integer))
            ? encoded
            : throw WrongType(field);
    }

    private static void Expect(ProtoNode node, JsonElement value, JsonValueKind kind)
    {
        if (value.ValueKind != kind)
        {
            throw Mismatch(node, "use a JSON " + kind.ToString().ToLowerInvariant());
        }
    }

    private static SchemaException WrongType(ProtoField field) => Mismatch(field, $"use a valid {field.TypeName}");

    private static SchemaException Mismatch(ProtoNode node, string remedy) => new($"The value does not match '{node.FullName}': {remedy}.");
}
