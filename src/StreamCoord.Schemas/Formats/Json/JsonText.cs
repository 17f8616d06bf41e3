using System.Globalization;
using System.Text;
using System.Text.Json;

namespace StreamCoord.Schemas.Formats.Json;

/// <summary>Writes compact JSON with only the required escapes, which Utf8JsonWriter cannot. The last of duplicate keys wins.</summary>
internal static class JsonText
{
    private enum Form
    {
        Compact,
        Sorted,
        Key,
    }

    public static JsonElement Parse(string text, int depthMax)
    {
        try
        {
            using var document = JsonDocument.Parse(text, new JsonDocumentOptions { MaxDepth = depthMax });
            return document.RootElement.Clone();
        }
        catch (Exception e) when (e is JsonException or ArgumentException)
        {
            throw Invalid(e);
        }
    }

    public static string Compact(JsonElement value) => Print(value, Form.Compact);

    public static string Sorted(JsonElement value) => Print(value, Form.Sorted);

    /// <summary>Returns the same text for values that JSON Schema treats as equal, such as 1 and 1.0.</summary>
    public static string Key(JsonElement value) => Print(value, Form.Key);

    public static string Shorten(string text, int lengthMax = 100) =>
        text.Length <= lengthMax ? text : $"{text.AsSpan(0, char.IsLowSurrogate(text[lengthMax]) ? lengthMax - 1 : lengthMax)}...";

    /// <summary>Formats a name as a step of a JSON pointer in a message.</summary>
    public static string Step(string name) =>
        "/" + Shorten(name).Replace("~", "~0", StringComparison.Ordinal).Replace("/", "~1", StringComparison.Ordinal);

    public static SchemaException Invalid(Exception cause) =>
        new($"The text is not valid JSON: {Shorten(JsonErrors.Describe(cause), 300)}", cause);

    private static string Print(JsonElement value, Form form)
    {
        try
        {
            var text = new StringBuilder();
            Write(text, value, form);
            return text.ToString();
        }
        catch (InvalidOperationException e)
        {
            // The parser leaves invalid Unicode undetected until a string is read.
            throw Invalid(e);
        }
    }

    private static void Write(StringBuilder text, JsonElement value, Form form)
    {
        WorkBudget.CheckStack();
        string separator = "";
        switch (value.ValueKind)
        {
            case JsonValueKind.Object:
                IDictionary<string, JsonElement> members =
                    form == Form.Compact
                        ? new OrderedDictionary<string, JsonElement>()
                        : new SortedDictionary<string, JsonElement>(StringComparer.Ordinal);
                foreach (var member in value.EnumerateObject())
                {
                    members[member.Name] = member.Value;
                }

                text.Append('{');
                foreach (var (name, member) in members)
                {
                    WriteString(text.Append(separator), name);
                    Write(text.Append(':'), member, form);
                    separator = ",";
                }

                text.Append('}');
                break;
            case JsonValueKind.Array:
                text.Append('[');
                foreach (var item in value.EnumerateArray())
                {
                    Write(text.Append(separator), item, form);
                    separator = ",";
                }

                text.Append(']');
                break;
            case JsonValueKind.String:
                WriteString(text, value.GetString()!);
                break;
            default:
                text.Append(
                    form == Form.Key && value.ValueKind == JsonValueKind.Number ? ExactNumber.Of(value).ToString() : value.GetRawText()
                );
                break;
        }
    }

    private static void WriteString(StringBuilder text, string value)
    {
        text.Append('"');
        foreach (char c in value)
        {
            _ = c switch
            {
                '"' or '\\' => text.Append('\\').Append(c),
                '\b' => text.Append(@"\b"),
                '\t' => text.Append(@"\t"),
                '\n' => text.Append(@"\n"),
                '\f' => text.Append(@"\f"),
                '\r' => text.Append(@"\r"),
                < ' ' => text.Append(CultureInfo.InvariantCulture, $"\\u{(int)c:X4}"),
                _ => text.Append(c),
            };
        }

        text.Append('"');
    }
}
