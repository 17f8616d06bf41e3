using System.Text;
using System.Text.Json;
using StreamCoord.Schemas.Formats;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>
/// A JSON path with an optional comparison, such as <c>$.customer.id == 7</c>. Reads a document only as far as its first match, and builds
/// no tree. Not thread-safe.
/// </summary>
internal sealed class JsonComparison
{
    private readonly Step[] _steps;
    private readonly string _operator;
    private readonly JsonTokenType _type;
    private readonly string? _text;
    private readonly decimal _number;

    // Times are compared without their Z, which would sort a whole second after its fractions.
    private readonly bool _isUtcTime;

    /// <exception cref="FormatException">The number is too large.</exception>
    public JsonComparison(FieldQuery query, string @operator)
    {
        _steps = [.. query.Steps.Select(step => new Step(step.Name is null ? null : Encoding.UTF8.GetBytes(step.Name), step.Index))];
        _operator = @operator;
        if (query.Literal is { } literal)
        {
            var reader = new Utf8JsonReader(Encoding.UTF8.GetBytes(literal.GetRawText()));
            reader.Read();
            _type = reader.TokenType;
            _text = _type == JsonTokenType.String ? reader.GetString() : null;
            _number = _type == JsonTokenType.Number ? reader.GetDecimal() : 0;
            _isUtcTime = _text is [.., 'Z'] && reader.TryGetDateTime(out _);
        }
    }

    /// <summary>True once a document has had the path.</summary>
    public bool HasFoundPath { get; private set; }

    /// <summary>True once the path has led to a value of the literal's type.</summary>
    public bool HasFoundType { get; private set; }

    /// <summary>Returns null if the document is not JSON.</summary>
    public bool? Matches(ReadOnlySpan<byte> document)
    {
        try
        {
            var reader = new Utf8JsonReader(document, new JsonReaderOptions { MaxDepth = int.MaxValue });
            return reader.Read() && Matches(ref reader, _steps);
        }
        catch (Exception failure) when (failure is JsonException or InvalidOperationException)
        {
            return null;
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
        HasFoundPath = true;
        HasFoundType |=
            order is not null || reader.TokenType == JsonTokenType.Null || _type is not (JsonTokenType.Number or JsonTokenType.String);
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
            JsonTokenType.String when _isUtcTime => reader.GetString().AsSpan().TrimEnd('Z').SequenceCompareTo(_text.AsSpan()[..^1]),
            JsonTokenType.String => string.CompareOrdinal(reader.GetString(), _text),
            _ => 0,
        };

    private readonly record struct Step(byte[]? Name, int? Index);
}
