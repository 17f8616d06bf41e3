using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;

namespace StreamCoord.Schemas.Formats.Json;

/// <summary>An ECMAScript regular expression, compiled on first use. Regex does not count steps, so its work is bounded by time.</summary>
internal sealed partial class SchemaPattern(string text)
{
    public static readonly TimeSpan MatchTimeout = TimeSpan.FromMilliseconds(500);

    private const int SizeMax = 10_000;
    private const int TranslatedLengthMax = 200_000;

    private Regex? _regex;

    public string Text => text;

    [GeneratedRegex(
        CodePoints.Atom + @"|\[(?>\^?)(?>\\c?.|[^\]\\])*\]?|(?<comment>\(\?(#|[a-zA-Z+-]*[xX]))|\{(?<count>[0-9]+)(,[0-9]*)?\}|.",
        RegexOptions.Singleline
    )]
    private static partial Regex Tokens { get; }

    public void CheckSyntax(WorkBudget budget)
    {
        try
        {
            _ = IsMatch("", budget);
        }
        catch (SchemaException e)
            when (e.InnerException
                    is RegexParseException
                    {
                        Error: RegexParseError.UnrecognizedUnicodeProperty or RegexParseError.NestedQuantifiersNotParenthesized
                    }
            )
        {
            // Java's clients can use \p{InGreek} and a++, so such a schema may be registered.
        }

        // Most schemas never validate a value here.
        _regex = null;
    }

    public bool IsMatch(string value, WorkBudget budget)
    {
        budget.Spend(4);
        long start = TimeProvider.System.GetTimestamp();
        bool isMatch = false;
        Exception? failure = null;
        try
        {
            isMatch =
                CodePoints.AreNeeded(text, value) && new CodePoints(text, value) is var points
                    ? Compile(points).IsMatch(points.Narrow(value))
                    : (_regex ??= Compile(new CodePoints(text, ""))).IsMatch(value);
        }
        catch (Exception e) when (e is ArgumentException or RegexMatchTimeoutException or OverflowException or IndexOutOfRangeException)
        {
            failure = e;
        }

        budget.SpendOnPattern(TimeProvider.System.GetElapsedTime(start));
        return failure switch
        {
            null => isMatch,
            RegexParseException syntax => throw Refuse($"cannot be parsed ({syntax.Error})", syntax),
            _ => throw Refuse("takes too much work to match", failure),
        };
    }

    private Regex Compile(CodePoints points) => new(Translate(points), RegexOptions.ECMAScript, MatchTimeout);

    // Also bounds the size with minimum repetitions written out, because the timeout does not cover Regex's constructor.
    private string Translate(CodePoints points)
    {
        if (text.Length > SizeMax)
        {
            throw Refuse($"is longer than {SizeMax} characters");
        }

        var result = new StringBuilder();
        var groupStarts = new Stack<double>();
        double size = 0;
        double atomStart = 0;
        for (var token = Tokens.Match(text); token.Success; token = token.NextMatch())
        {
            if (token.Groups["comment"].Success)
            {
                throw Refuse("uses comments, which JSON Schema does not allow");
            }

            if (token.Groups["count"] is { Success: true } count)
            {
                size += (size - atomStart) * Math.Clamp(double.Parse(count.Value, CultureInfo.InvariantCulture) - 1, 0, SizeMax);
            }
            else
            {
                if (token.Value == "(")
                {
                    groupStarts.Push(size);
                }

                atomStart = token.Value == ")" && groupStarts.Count > 0 ? groupStarts.Pop() : size;
                size++;
            }

            if (size > SizeMax || result.Length > TranslatedLengthMax)
            {
                throw Refuse("has too many repetitions");
            }

            result.Append(
                token.Value switch
                {
                    "$" => @"\z",
                    "[]" => "(?!)",
                    "[^]" => @"[\s\S]",
                    ['[', '^', .. var rest, ']'] => $"[^{points.TranslateClass(rest)}]",
                    ['[', .. var rest, ']'] => $"[{points.TranslateClass(rest)}]",
                    var other => points.Translate(other),
                }
            );
        }

        return result.ToString();
    }

    private SchemaException Refuse(string reason, Exception? cause = null) =>
        new($"The pattern '{JsonText.Shorten(text)}' {reason}. Change it in the schema.", cause);
}
