using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;
using StreamCoord.Schemas.Formats;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>
/// Comparisons combined with and, or, not and parentheses. As in SQL, an outcome can be unknown, so that <c>not</c> does not select
/// records that could not be read. Not thread-safe.
/// </summary>
internal sealed partial class JsonCondition
{
    private const int TokensMax = 200;

    private readonly List<FieldCondition> _fields = [];
    private readonly Queue<Match> _tokens;
    private readonly Term _root;

    private JsonCondition(string text)
    {
        _tokens = new(Token.Matches(text).Take(TokensMax));
        _root =
            _tokens.Sum(token => token.Length) == text.Length && ParseOr() is var root && _tokens.Count == 0
                ? root
                : throw new FormatException();
        Members = _fields.Exists(each => each.Member is null) ? null : [.. _fields.Select(each => each.Member!).Distinct()];
    }

    private delegate bool? Term(SearchedPart key, SearchedPart value);

    /// <summary>The top-level members that decide the outcome. Null if the whole value does.</summary>
    public string[]? Members { get; }

    public IEnumerable<string> Warnings => _fields.Select(each => each.Warning).OfType<string>().Distinct();

    // A text in single quotes has no escapes. It ends at the first quote after which the comparison can end.
    [GeneratedRegex(
        """
            \G\s*(
                (?<word>[()!]|&&|\|\||(?i:and|or|not)\b)
              | (?<path>\$(?=[.[]|\s*[=!<>])(?<step>\.[\w@$-]+|\[([0-9]{1,9}|\*|'[^']*'|"[^"]*")\]){0,64})
                (\s*(?<operator>[=!]=|[<>]=?)\s*(?<literal>"(\\.|[^"\\])*"|'.*?'(?=[\s)]*($|&&|\|\||(?i:and|or)\b))|[\w.+-]+))?
            )
            """,
        RegexOptions.IgnorePatternWhitespace | RegexOptions.ExplicitCapture
    )]
    private static partial Regex Token { get; }

    /// <summary>Returns null if the text is not a condition.</summary>
    public static JsonCondition? TryParse(string text)
    {
        try
        {
            return new JsonCondition(text.Trim());
        }
        catch (Exception failure) when (failure is JsonException or FormatException or InvalidOperationException or ArgumentException)
        {
            return null;
        }
    }

    public bool? Evaluate(SearchedPart key, SearchedPart value) => _root(key, value);

    private static PathStep StepOf(Capture step) =>
        step.Value switch
        {
            ['.', .. var name] => new PathStep(name),
            [_, '\'' or '"', .. var name, _, _] => new PathStep(name),
            "[*]" => default,
            var index => new PathStep(null, int.Parse(index[1..^1], CultureInfo.InvariantCulture)),
        };

    private Term ParseOr()
    {
        Term left = ParseAnd();
        return Take("or", "||") && ParseOr() is var right
            ? (key, value) => left(key, value) is var first && first == true ? true : first | right(key, value)
            : left;
    }

    private Term ParseAnd()
    {
        Term left = ParseOperand();
        return Take("and", "&&") && ParseAnd() is var right
            ? (key, value) => left(key, value) is var first && first == false ? false : first & right(key, value)
            : left;
    }

    private Term ParseOperand()
    {
        if (Take("not", "!") && ParseOperand() is var negated)
        {
            return (key, value) => !negated(key, value);
        }
        if (Take("(") && ParseOr() is var inner)
        {
            return Take(")") ? inner : throw new FormatException();
        }
        GroupCollection parts =
            _tokens.TryDequeue(out Match? token) && token.Groups["path"].Success ? token.Groups : throw new FormatException();
        JsonElement? literal = parts["literal"].Value switch
        {
            "" => null,
            ['\'', .. var text, '\''] => JsonElement.Parse($"\"{JsonEncodedText.Encode(text)}\""),
            var json => JsonElement.Parse(json),
        };
        var field = new FieldCondition(
            parts["path"].Value,
            new FieldQuery([.. parts["step"].Captures.Select(StepOf)], literal),
            parts["operator"].Value
        );
        _fields.Add(field);
        return field.Matches;
    }

    private bool Take(params string[] words) =>
        _tokens.TryPeek(out Match? next)
        && words.Contains(next.Groups["word"].Value, StringComparer.OrdinalIgnoreCase)
        && _tokens.TryDequeue(out _);
}
