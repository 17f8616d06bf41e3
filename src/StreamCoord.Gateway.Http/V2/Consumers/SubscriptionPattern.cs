using System.Text.RegularExpressions;

namespace StreamCoord.Gateway.Http.V2;

/// <summary>
/// A regular expression that subscribes to every non-internal topic whose whole name it matches. It is untrusted input, so its length, its
/// repetition counts and (by the host's <c>REGEX_NONBACKTRACKING_MAX_AUTOMATA_SIZE</c>) its automaton are limited. Matching is linear in
/// the name's length, which rules out backreferences and lookarounds. Immutable.
/// </summary>
internal sealed class SubscriptionPattern
{
    private const int LengthMax = 1_024;
    private const int RepetitionsMax = 1_000;
    private readonly Regex _regex;

    private SubscriptionPattern(string text, Regex regex) => (Text, _regex) = (text, regex);

    /// <summary>The expression.</summary>
    public string Text { get; }

    /// <summary>Parses an expression. Returns an error message, or null on success.</summary>
    public static string? TryParse(string text, out SubscriptionPattern? pattern)
    {
        pattern = null;
        if (text.Length is 0 or > LengthMax)
        {
            return $"A pattern must have 1 to {LengthMax} characters.";
        }
        if (HasLargeBound(text))
        {
            return $"The product of a pattern's repetition counts must be at most {RepetitionsMax}.";
        }
        try
        {
            // Parse it alone first, so that an unbalanced ')' cannot close the wrapping group.
            _ = new Regex(text, RegexOptions.CultureInvariant);
            pattern = new SubscriptionPattern(
                text,
                new Regex($@"\A(?:{text})\z", RegexOptions.CultureInvariant | RegexOptions.NonBacktracking)
            );
            return null;
        }
        catch (Exception failure) when (failure is ArgumentException or NotSupportedException)
        {
            return failure.Message;
        }
    }

    /// <summary>Whether a topic is subscribed to.</summary>
    public bool Matches(string topic) => !TopicName.IsInternal(topic) && _regex.IsMatch(topic);

    // The size of a non-backtracking automaton grows with the product of the repetition counts.
    private static bool HasLargeBound(string text)
    {
        long product = 1;
        long number = -1;
        foreach (char c in text)
        {
            if (char.IsAsciiDigit(c) && number >= 0)
            {
                number = Math.Min((number * 10) + (c - '0'), RepetitionsMax + 1);
                continue;
            }
            if (number > 1)
            {
                product = Math.Min(product * number, RepetitionsMax + 1);
            }
            number = c is '{' or ',' ? 0 : -1;
        }
        return product > RepetitionsMax;
    }
}
