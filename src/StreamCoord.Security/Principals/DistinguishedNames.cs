using System.Formats.Asn1;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.RegularExpressions;

namespace StreamCoord.Security;

/// <summary>Writes a certificate's subject as Java does (RFC 2253), so that ACLs from Kafka and ZooKeeper match.</summary>
/// <remarks>
/// Stored ACLs can have a former spelling. It does not escape <c>=</c>, and has the hex of a whole part that has no keyword or
/// several values.
/// </remarks>
public static partial class DistinguishedNames
{
    private static readonly Dictionary<string, string> Keywords = new()
    {
        ["2.5.4.3"] = "CN",
        ["2.5.4.7"] = "L",
        ["2.5.4.8"] = "ST",
        ["2.5.4.10"] = "O",
        ["2.5.4.11"] = "OU",
        ["2.5.4.6"] = "C",
        ["2.5.4.9"] = "STREET",
        ["0.9.2342.19200300.100.1.25"] = "DC",
        ["0.9.2342.19200300.100.1.1"] = "UID",
    };

    // A whole name in the former spelling.
    [GeneratedRegex(
        @"\A(?:(?<part>(?:[0-9.]+=)?#31(?:[0-9a-f]{2})+"
            + @"|(?:CN|L|ST|O|OU|C|STREET|DC|UID)=(?!#)(?:[^,+\\]|\\[,+""\\<>;# ])*)(?:,(?!\z)|\z))+\z"
    )]
    private static partial Regex Former { get; }

    [GeneratedRegex(@"\\(.)")]
    private static partial Regex Escaped { get; }

    /// <summary>Writes a name, such as <c>CN=alice,O=Example</c>.</summary>
    public static string Write(X500DistinguishedName name) =>
        string.Join(',', name.EnumerateRelativeDistinguishedNames().Select(part => WritePart(part.RawData)));

    /// <summary>Writes a name in the former spelling, which is the same for most names.</summary>
    public static string WriteFormer(X500DistinguishedName name) =>
        string.Join(',', name.EnumerateRelativeDistinguishedNames().Select(WriteFormerPart));

    /// <summary>Translates a principal from the former spelling. Returns any other principal as it is.</summary>
    public static string Respell(string principal)
    {
        const string Prefix = Principal.UserType + ":";
        if (
            !principal.AsSpan().ContainsAny('=', '#')
            || !principal.StartsWith(Prefix, StringComparison.Ordinal)
            || Former.Match(principal[Prefix.Length..]) is not { Success: true } name
        )
        {
            return principal;
        }
        try
        {
            return Prefix + string.Join(',', name.Groups["part"].Captures.Select(part => RespellPart(part.Value)));
        }
        catch (AsnContentException)
        {
            return principal;
        }
    }

    private static string RespellPart(string part) =>
        char.IsAsciiLetter(part[0]) && part.Split('=', 2) is [var keyword, var value]
            ? $"{keyword}={Escape(Escaped.Replace(value, "$1"))}"
            : WritePart(Convert.FromHexString(part.Split('#')[1]));

    private static string WritePart(ReadOnlyMemory<byte> encoded)
    {
        List<string> values = [];
        for (AsnReader set = new AsnReader(encoded, AsnEncodingRules.BER).ReadSetOf(); set.HasData; )
        {
            AsnReader pair = set.ReadSequence();
            string oid = pair.ReadObjectIdentifier();
            values.Add(
                Keywords.TryGetValue(oid, out string? keyword) && EncodingOf(pair.PeekTag()) is { } encoding
                    ? $"{keyword}={Escape(encoding.GetString(pair.PeekContentBytes().Span))}"
                    : $"{keyword ?? oid}=#{Convert.ToHexStringLower(pair.PeekEncodedValue().Span)}"
            );
        }
        return string.Join('+', values);

        static Encoding? EncodingOf(Asn1Tag tag) =>
            (UniversalTagNumber)tag.TagValue switch
            {
                UniversalTagNumber.BMPString => Encoding.BigEndianUnicode,
                UniversalTagNumber.UTF8String or UniversalTagNumber.PrintableString or UniversalTagNumber.IA5String => Encoding.UTF8,
                UniversalTagNumber.T61String or UniversalTagNumber.GeneralString => Encoding.Latin1,
                _ => null,
            };
    }

    private static string WriteFormerPart(X500RelativeDistinguishedName part)
    {
        string hex = Convert.ToHexStringLower(part.RawData.Span);
        if (part.HasMultipleElements)
        {
            return $"#{hex}";
        }
        string oid = part.GetSingleElementType().Value!;
        return Keywords.TryGetValue(oid, out string? keyword) && part.GetSingleElementValue() is { } value
            ? $"{keyword}={EscapeWhere(value, (each, i) => (each == '#' && i == 0) || (each == ' ' && (i == 0 || i == value.Length - 1)))}"
            : $"{oid}=#{hex}";
    }

    private static string Escape(string value)
    {
        (int from, int to) = (value.Length - value.TrimStart(' ', '\r').Length, value.TrimEnd(' ', '\r').Length);
        return EscapeWhere(value, (each, i) => each is '=' or '#' || i < from || i >= to).Replace("\0", @"\00", StringComparison.Ordinal);
    }

    private static string EscapeWhere(string value, Func<char, int, bool> isSpecial) =>
        string.Concat(
            value.Select(
                (each, i) => each is ',' or '+' or '"' or '\\' or '<' or '>' or ';' || isSpecial(each, i) ? $"\\{each}" : $"{each}"
            )
        );
}
