using System.Globalization;
using System.Text;

namespace StreamCoord.Patterns;

/// <summary>RE2's named classes, as tests of a code point. Only those of Unicode contain more than ASCII. Pure.</summary>
internal static class CharacterClasses
{
    // In the order of UnicodeCategory, without its last, the unassigned code points.
    private static readonly string[] Categories =
        "Lu Ll Lt Lm Lo Mn Mc Me Nd Nl No Zs Zl Zp Cc Cf Cs Co Pc Pd Ps Pe Pi Pf Po Sm Sc Sk So".Split(' ');

    public static bool IsWord(int character) => character is '_' or (>= '0' and <= '9') or (>= 'A' and <= 'Z') or (>= 'a' and <= 'z');

    /// <summary>The class of <c>\d</c>, <c>\s</c> or <c>\w</c> in either case; null for another letter.</summary>
    public static Func<int, bool>? OfPerl(char letter) =>
        letter switch
        {
            'd' or 'D' => Ranges("09"),
            's' or 'S' => Ranges("\t\n\f\r  "),
            'w' or 'W' => IsWord,
            _ => null,
        };

    /// <summary>The class of <c>[:name:]</c>, or null.</summary>
    public static Func<int, bool>? OfPosix(string name) =>
        name switch
        {
            "alnum" => Ranges("09AZaz"),
            "alpha" => Ranges("AZaz"),
            "ascii" => Ranges("\0\u007f"),
            "blank" => Ranges("\t\t  "),
            "cntrl" => Ranges("\0\u001f\u007f\u007f"),
            "digit" => Ranges("09"),
            "graph" => Ranges("!~"),
            "lower" => Ranges("az"),
            "print" => Ranges(" ~"),
            "punct" => Ranges("!/:@[`{~"),
            "space" => Ranges("\t\r  "),
            "upper" => Ranges("AZ"),
            "word" => IsWord,
            "xdigit" => Ranges("09AFaf"),
            _ => null,
        };

    /// <summary>The class of <c>\p{name}</c>, or null. Scripts are missing, because .NET has no table of them.</summary>
    public static Func<int, bool>? OfUnicode(string name)
    {
        if (name == "Any")
        {
            return _ => true;
        }
        bool[] wanted = [.. Categories.Select(category => category == name || category[..1] == name), false];
        return wanted.Contains(true) ? character => wanted[(int)CharUnicodeInfo.GetUnicodeCategory(character)] : null;
    }

    /// <summary>Extends a class to the other case of its letters.</summary>
    public static Func<int, bool> InAnyCase(Func<int, bool> test) =>
        character =>
            test(character) || test(Rune.ToUpperInvariant(new(character)).Value) || test(Rune.ToLowerInvariant(new(character)).Value);

    // Each two characters are the ends of a range.
    private static Func<int, bool> Ranges(string ends) =>
        character =>
        {
            for (int i = 0; i < ends.Length; i += 2)
            {
                if (character >= ends[i] && character <= ends[i + 1])
                {
                    return true;
                }
            }
            return false;
        };
}
