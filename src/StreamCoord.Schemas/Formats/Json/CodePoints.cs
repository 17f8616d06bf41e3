using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;

namespace StreamCoord.Schemas.Formats.Json;

/// <summary>
/// Makes <see cref="Regex"/>, which matches UTF-16 units, match code points. Each code point above U+FFFF in a pattern and a value is
/// replaced by one surrogate, its stand-in. Valid text has no single surrogates, and the stand-ins keep the order of their code points.
/// </summary>
internal sealed partial class CodePoints
{
    /// <summary>Matches an escape or a surrogate pair.</summary>
    public const string Atom = @"\\[pPu]\{[^}]*\}|\\u[0-9a-fA-F]{4}|\\x[0-9a-fA-F]{2}|\\c?.|[\uD800-\uDBFF][\uDC00-\uDFFF]";

    private const char First = '\uD800';
    private const char Last = '\uDFFF';

    private readonly int[] _points;

    /// <exception cref="OverflowException">There are more different code points than surrogates.</exception>
    public CodePoints(string pattern, string value)
    {
        var all = Members
            .Matches(pattern)
            .SelectMany(member => new[] { member.Groups["from"], member.Groups["to"] })
            .Select(atom => PointOf(atom.Value));
        _points =
        [
            .. all.Concat(value.EnumerateRunes().Select(rune => rune.Value)).Where(point => point > char.MaxValue).Distinct().Order(),
        ];
        if (_points.Length > Last - First)
        {
            throw new OverflowException();
        }
    }

    [GeneratedRegex($"(?<from>{Atom}|.)(-(?<to>{Atom}|.))?", RegexOptions.Singleline)]
    private static partial Regex Members { get; }

    [GeneratedRegex(@"\\u[dD][89a-fA-F]")]
    private static partial Regex SurrogateEscape { get; }

    /// <summary>False for a value within U+FFFF, and for a pattern that is written in terms of surrogates.</summary>
    public static bool AreNeeded(string pattern, string value) =>
        value.AsSpan().ContainsAnyInRange(First, Last) && !SurrogateEscape.IsMatch(pattern);

    public string Narrow(string value) => new([.. value.EnumerateRunes().Select(rune => UnitOf(rune.Value))]);

    /// <summary>Translates a token outside a character class.</summary>
    public string Translate(string token) => SetOf(token) is { } set ? $"[{set}]" : Literal(token);

    /// <summary>Translates what is between the brackets of a character class.</summary>
    public string TranslateClass(string members) => Members.Replace(members, member =>
        {
            (string from, string to) = (member.Groups["from"].Value, member.Groups["to"].Value);
            (int low, int high) = (PointOf(from), PointOf(to));
            return (low, high) switch
            {
                _ when to.Length == 0 => Member(from),
                _ when (SetOf(from) ?? SetOf(to)) is not null => $@"{Member(from)}\-{Member(to)}",
                (> Last and <= char.MaxValue, > char.MaxValue) => $@"{Member(from)}-\uFFFF\uD800-{Member(to)}",
                (< First, > char.MaxValue) => $@"{Member(from)}-{Member(to)}\uE000-\uFFFF",
                (< First, > Last) when _points.Length > 0 => $@"{Member(from)}-\uD7FF\uE000-{Member(to)}",
                _ => $"{Member(from)}-{Member(to)}",
            };
        });

    // Returns 0 for an escape that does not spell out its code point.
    private static int PointOf(string atom) =>
        atom is ['\\', 'u', .. var digits] && int.TryParse(digits.Trim('{', '}'), NumberStyles.AllowHexSpecifier, null, out int point)
            ? point
        : atom is [not '\\', ..] && Rune.TryGetRuneAt(atom, 0, out Rune rune) ? rune.Value
        : 0;

    private char UnitOf(int point) => (char)(point > char.MaxValue ? First + Array.BinarySearch(_points, point) : point);

    private string Member(string atom) => atom == "[" ? @"\[" : SetOf(atom) ?? Literal(atom);

    private string Literal(string atom) =>
        atom is ['\\', 'u', '{', ..] || PointOf(atom) > char.MaxValue ? $@"\u{(int)UnitOf(PointOf(atom)):X4}" : atom;

    private string? SetOf(string atom) =>
        atom is ['\\', ('p' or 'P') and var letter, '{', .. var name, '}']
        && UnicodeProperty.Find(name, isNegated: letter == 'P') is { } property
            ? property.Members + string.Concat(_points.Where(property.Contains).Select(UnitOf))
            : null;
}
