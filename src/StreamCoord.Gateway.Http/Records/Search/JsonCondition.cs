using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>
/// A JSON path with an optional comparison, such as <c>$.customer.id == 7</c>. Reads a document only as far as its first match, and builds
/// no tree. Immutable.
/// </summary>
internal sealed partial class JsonCondition
{
    private readonly Step[] _steps;
    private readonly string _operator;
    private readonly JsonTokenType _type;
    private readonly string? _text;
    private readonly decimal _number;

    private JsonCondition(Match match)
    {
        _steps = [.. match.Groups["step"].Captures.Select(step => Step.Parse(step.Value))];
        _operator = match.Groups["operator"].Value;
        string literal = match.Groups["literal"].Value;
        if (literal is ['\'', .. var quoted, '\''])
        {
            (_type, _text) = (JsonTokenType.String, quoted);
        }
        else if (literal.Length > 0)
        {
            var reader = new Utf8JsonReader(Encoding.UTF8.GetBytes(literal));
            reader.Read();
            _type = reader.TokenType;
            _text = _type == JsonTokenType.String ? reader.GetString() : null;
            _number = _type == JsonTokenType.Number ? reader.GetDecimal() : 0;
            if (reader.Read())
            {
                throw new FormatException();
            }
        }
    }

    /// <summary>Returns null if the text is not a condition.</summary>
    public static JsonCondition? TryParse(string text)
    {
        try
        {
            return Syntax().Match(text.Trim()) is { Success: true } match ? new JsonCondition(match) : null;
        }
        catch (Exception failure) when (failure is JsonException or FormatException or InvalidOperationException)
        {
            return null;
        }
    }

    public bool Matches(ReadOnlySpan<byte> document)
    {
        // The reader reports other formats by an exception, which costs as much as searching 100 records.
        if (document.Trim(" \t\r\n"u8) is not ([(byte)'{', .., (byte)'}'] or [(byte)'[', .., (byte)']']))
        {
            return false;
        }
        try
        {
            var reader = new Utf8JsonReader(document, new JsonReaderOptions { MaxDepth = int.MaxValue });
            return reader.Read() && Matches(ref reader, _steps);
        }
        catch (Exception failure) when (failure is JsonException or InvalidOperationException)
        {
            return false;
        }
    }

    // Without a match, the reader is left at the first or the last token of the value.
    private bool Matches(ref Utf8JsonReader reader, scoped ReadOnlySpan<Step> steps)
    {
        if (steps.IsEmpty)
        {
            return Satisfies(ref reader);
        }
        Step step = steps[0];
        if (reader.TokenType != (step.Name is null ? JsonTokenType.StartArray : JsonTokenType.StartObject))
        {
            return false;
        }
        for (int index = 0; reader.Read() && reader.TokenType is not (JsonTokenType.EndObject or JsonTokenType.EndArray); index++)
        {
            bool isSelected = step.Name is null ? (step.Index ?? index) == index : reader.ValueTextEquals(step.Name) && reader.Read();
            if (isSelected && Matches(ref reader, steps[1..]))
            {
                return true;
            }
            reader.Skip();
        }
        return false;
    }

    private bool Satisfies(ref Utf8JsonReader reader)
    {
        int? order = reader.TokenType == _type ? Compare(ref reader) : null;
        return _operator switch
        {
            "==" => order == 0,
            "!=" => order != 0,
            "<" => order < 0,
            "<=" => order <= 0,
            ">" => order > 0,
            ">=" => order >= 0,
            _ => true,
        };
    }

    // Decimals, because a double cannot distinguish 64-bit ids.
    private int Compare(ref Utf8JsonReader reader) =>
        _type switch
        {
            JsonTokenType.Number when reader.TryGetDecimal(out decimal number) => number.CompareTo(_number),
            JsonTokenType.Number => reader.ValueSpan[0] == '-' ? -1 : 1,
            JsonTokenType.String when _operator is "==" or "!=" => reader.ValueTextEquals(_text) ? 0 : 1,
            JsonTokenType.String => string.CompareOrdinal(reader.GetString(), _text),
            _ => 0,
        };

    [GeneratedRegex(
        """^\$(?<step>\.[\w@$-]+|\[(?:[0-9]{1,9}|\*|'[^']*'|"[^"]*")\]){1,64}(?:\s*(?<operator>[=!]=|[<>]=?)\s*(?<literal>\S.*))?$"""
    )]
    private static partial Regex Syntax();

    /// <summary>Selects a member by name, an array element by index, or, with neither, every element.</summary>
    private readonly record struct Step(byte[]? Name, int? Index)
    {
        public static Step Parse(string text) =>
            text switch
            {
                ['.', .. var name] => new Step(Encoding.UTF8.GetBytes(name), null),
                [_, '\'' or '"', .. var name, _, _] => new Step(Encoding.UTF8.GetBytes(name), null),
                "[*]" => default,
                _ => new Step(null, int.Parse(text[1..^1], CultureInfo.InvariantCulture)),
            };
    }
}
