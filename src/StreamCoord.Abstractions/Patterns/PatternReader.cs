using System.Globalization;
using System.Text;

namespace StreamCoord.Patterns;

/// <summary>
/// Reads the characters, escapes and counts of a pattern. Throws <see cref="FormatException"/> for an invalid one. Not thread-safe.
/// </summary>
internal sealed class PatternReader(string text)
{
    private const int CountMax = 1_000;
    private const int CodePointMax = 0x10ffff;

    private int _at;

    public ReadOnlySpan<char> Rest => text.AsSpan(_at);

    public FormatException Fault(string what) => new($"At character {_at}: {what}.");

    public bool TryTake(string expected)
    {
        bool isThere = Rest.StartsWith(expected, StringComparison.Ordinal);
        _at += isThere ? expected.Length : 0;
        return isThere;
    }

    /// <summary>Returns the text before an end, and passes both. Returns null if there is no such end.</summary>
    public string? TryTakeUntil(string end)
    {
        int length = Rest.IndexOf(end, StringComparison.Ordinal);
        string? before = length < 0 ? null : text.Substring(_at, length);
        _at += length < 0 ? 0 : length + end.Length;
        return before;
    }

    /// <summary>Returns the next code point as it is written.</summary>
    public int Take()
    {
        if (Rest.IsEmpty)
        {
            throw Fault("the pattern ends within a class, a group or an escape");
        }
        _ = Rune.DecodeFromUtf16(Rest, out Rune character, out int length);
        _at += length;
        return character.Value;
    }

    /// <summary>Returns the next code point, which may be written as an escape.</summary>
    public int TakeCharacter()
    {
        if (!TryTake(@"\"))
        {
            return Take();
        }
        // A single digit from 1 to 7 would be a backreference.
        if (Rest is ['0', ..] or [>= '1' and <= '7', >= '0' and <= '7', ..])
        {
            int value = 0;
            for (int digits = 0; digits < 3 && Rest is [>= '0' and <= '7', ..]; digits++)
            {
                value = (value * 8) + Take() - '0';
            }
            return value;
        }
        return Take() switch
        {
            'a' => '\a',
            'f' => '\f',
            'n' => '\n',
            'r' => '\r',
            't' => '\t',
            'v' => '\v',
            'x' => TakeHexadecimal(),
            var other when other == '_' || !CharacterClasses.IsWord(other) => other,
            var other => throw Fault($@"RE2 has no escape \{(char)other} here"),
        };
    }

    /// <summary>Reads a repetition such as <c>*</c> or <c>{2,5}</c>. Returns null if there is none: any other brace is a literal.</summary>
    public (int Min, int? Max)? TryTakeRepetition()
    {
        if (Rest is ['*' or '+' or '?', ..])
        {
            int sign = Take();
            return (sign == '+' ? 1 : 0, sign == '?' ? 1 : null);
        }
        int start = _at;
        if (TryTake("{") && TryTakeCount() is { } min)
        {
            int? max = TryTake(",") ? TryTakeCount() : min;
            if (TryTake("}"))
            {
                return min > (max ?? CountMax) || max > CountMax
                    ? throw Fault($"the counts of a repetition must be in order, and at most {CountMax}")
                    : (min, max);
            }
        }
        _at = start;
        return null;
    }

    private int? TryTakeCount()
    {
        if (Rest is not [>= '0' and <= '9', ..] or ['0', >= '0' and <= '9', ..])
        {
            return null;
        }
        int count = 0;
        while (Rest is [>= '0' and <= '9', ..])
        {
            count = Math.Min((count * 10) + Take() - '0', CountMax + 1);
        }
        return count;
    }

    private int TakeHexadecimal()
    {
        string? digits = TryTake("{") ? TryTakeUntil("}") : char.ConvertFromUtf32(Take()) + char.ConvertFromUtf32(Take());
        return uint.TryParse(digits, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out uint value) && value <= CodePointMax
            ? (int)value
            : throw Fault(@"\x needs two hexadecimal digits, or a code point in braces");
    }
}
