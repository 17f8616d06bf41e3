using System.Globalization;
using System.Text;

namespace StreamCoord.Schemas.Formats.Json;

/// <summary>The characters of <c>\p{name}</c> in a pattern, for the names that stand for general categories. Immutable.</summary>
internal sealed class UnicodeProperty(string[] codes)
{
    // In the order of UnicodeCategory.
    private static readonly string[] Codes =
        "Lu Ll Lt Lm Lo Mn Mc Me Nd Nl No Zs Zl Zp Cc Cf Cs Co Pc Pd Ps Pe Pi Pf Po Sm Sc Sk So Cn".Split(' ');

    /// <summary>The content of a character class with those up to U+FFFF, never including surrogates.</summary>
    public string Members => string.Concat(codes.Select(code => $@"\p{{{code}}}"));

    /// <summary>Returns null for other names, such as those of scripts.</summary>
    public static UnicodeProperty? Find(string name, bool isNegated)
    {
        string[] prefixes = CodesOf(name.Split('=') is ["gc" or "General_Category", var value] ? value : name).Split(' ');
        string[] named = Array.FindAll(Codes, code => prefixes.Contains(code) || prefixes.Contains(code[..1]));
        return named is [] or ["Cs"] ? null : new([.. (isNegated ? Codes.Except(named) : named).Except(["Cs"])]);
    }

    public bool Contains(int point) => Rune.IsValid(point) && codes.Contains(Codes[(int)CharUnicodeInfo.GetUnicodeCategory(point)]);

    // ECMAScript's long names and Java's POSIX names.
    private static string CodesOf(string name) =>
        name switch
        {
            "Letter" or "IsLetter" or "IsL" => "L",
            "Alpha" or "Alphabetic" or "IsAlphabetic" => "L Nl",
            "Alnum" => "L Nl Nd",
            "Cased_Letter" or "LC" => "Lu Ll Lt",
            "Upper" or "Uppercase" => "Lu",
            "Lower" or "Lowercase" => "Ll",
            "Digit" or "digit" or "Decimal_Number" => "Nd",
            "Punct" => "P S",
            "Graph" => "L M N P S",
            "Print" => "L M N P S Zs",
            "Cntrl" or "cntrl" => "Cc",
            "Mark" or "Number" or "Punctuation" or "Symbol" => name[..1],
            "Separator" => "Z",
            "Other" => "C",
            _ when name.All(letter => char.IsAsciiLetter(letter) || letter == '_')
                    && Enum.TryParse(name.Replace("_", "", StringComparison.Ordinal), ignoreCase: true, out UnicodeCategory category) =>
                Codes[(int)category],
            _ => name,
        };
}
