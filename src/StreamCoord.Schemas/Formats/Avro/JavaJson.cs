using System.Globalization;
using System.Text;
using System.Text.Json;

namespace StreamCoord.Schemas.Formats.Avro;

/// <summary>Writes compact JSON with Java's escapes and number format, which <see cref="Utf8JsonWriter"/> cannot produce.</summary>
internal sealed class JavaJson(bool sortsKeys, int depthMax, int lengthMax = 16 * 1024 * 1024)
{
    private const int DoubleDigitsMax = 17;

    private readonly StringBuilder _text = new(256);

    /// <summary>Whether a number that a double cannot hold stays as it is written, where Java would round it.</summary>
    public bool KeepsLongNumbers { get; init; }

    /// <summary>Formats a finite number like Java's <c>Double.toString</c>.</summary>
    public static string FormatDouble(double value)
    {
        string sign = double.IsNegative(value) ? "-" : "";
        double size = Math.Abs(value);
        string shortest = size == double.Epsilon ? "4.9E-324" : size.ToString("R", CultureInfo.InvariantCulture);
        if (size is 0 or (>= 1e-3 and < 1e7))
        {
            return sign + shortest + (shortest.Contains('.') ? "" : ".0");
        }

        string[] parts = shortest.Split('E');
        string[] halves = parts[0].Split('.');
        string padded = string.Concat(halves);
        int exponent = parts.Length > 1 ? int.Parse(parts[1], CultureInfo.InvariantCulture) : 0;
        exponent += halves[0].Length - 1 - padded.AsSpan().IndexOfAnyExcept('0');
        string digits = padded.Trim('0').PadRight(2, '0');
        return string.Create(CultureInfo.InvariantCulture, $"{sign}{digits[0]}.{digits[1..]}E{exponent}");
    }

    public override string ToString() => _text.ToString();

    /// <summary>Starts a value with the given text, after a comma if one is needed.</summary>
    public void Start(string token)
    {
        if (_text.Length > lengthMax)
        {
            throw new SchemaException($"The Avro schema has more than {lengthMax} characters when written out. Make it smaller.");
        }

        if (_text.Length > 0 && _text[^1] is not ('{' or '[' or ':'))
        {
            _text.Append(',');
        }

        _text.Append(token);
    }

    public void End(char token) => _text.Append(token);

    public void WriteKey(string key)
    {
        WriteString(key);
        End(':');
    }

    public void WriteOptional(string key, string? value)
    {
        if (value is not null)
        {
            WriteKey(key);
            WriteString(value);
        }
    }

    public void WriteString(string value)
    {
        Start("\"");
        foreach (char c in value)
        {
            _ = c switch
            {
                '"' or '\\' => _text.Append('\\').Append(c),
                '\b' => _text.Append("\\b"),
                '\t' => _text.Append("\\t"),
                '\n' => _text.Append("\\n"),
                '\f' => _text.Append("\\f"),
                '\r' => _text.Append("\\r"),
                < ' ' => _text.Append(CultureInfo.InvariantCulture, $"\\u{(int)c:X4}"),
                _ => _text.Append(c),
            };
        }

        End('"');
    }

    public void WriteArray<T>(IEnumerable<T> items, Action<T> write)
    {
        Start("[");
        foreach (T item in items)
        {
            write(item);
        }

        End(']');
    }

    public void WriteProperties(IEnumerable<KeyValuePair<string, JsonElement>>? properties, int depth = 1)
    {
        properties ??= [];
        foreach (var (key, value) in sortsKeys ? properties.OrderBy(entry => entry.Key, StringComparer.Ordinal) : properties)
        {
            WriteKey(key);
            WriteValue(value, depth);
        }
    }

    public void WriteValue(JsonElement value, int depth = 1)
    {
        AvroLimits.CheckDepth(depth, depthMax);
        switch (value.ValueKind)
        {
            case JsonValueKind.Object:
                // A repeated key keeps its first position and its last value.
                OrderedDictionary<string, JsonElement> properties = [];
                foreach (JsonProperty property in value.EnumerateObject())
                {
                    properties[property.Name] = property.Value;
                }

                Start("{");
                WriteProperties(properties, depth + 1);
                End('}');
                break;
            case JsonValueKind.Array:
                WriteArray(value.EnumerateArray(), item => WriteValue(item, depth + 1));
                break;
            case JsonValueKind.String:
                WriteString(value.GetString()!);
                break;
            case JsonValueKind.Number:
                Start(FormatNumber(value.GetRawText()));
                break;
            default:
                Start(value.GetRawText());
                break;
        }
    }

    private string FormatNumber(string text)
    {
        if (!text.AsSpan().ContainsAny('.', 'e', 'E'))
        {
            return text == "-0" ? "0" : text;
        }

        double number = double.Parse(text, CultureInfo.InvariantCulture);
        if (KeepsLongNumbers)
        {
            int digits = text.Split('e', 'E')[0].Replace(".", "", StringComparison.Ordinal).Trim('-', '0').Length;
            return digits > DoubleDigitsMax || (digits > 0 && !double.IsNormal(number)) ? text : FormatDouble(number);
        }

        return double.IsFinite(number) ? FormatDouble(number) : throw new SchemaException($"The number {text} is too large for a double.");
    }
}
