using System.Globalization;
using System.Text.RegularExpressions;

namespace StreamCoord.Security;

/// <summary>
/// Maps a Kerberos principal to a user name, as Kafka's <c>sasl.kerberos.principal.to.local.rules</c> and ZooKeeper's
/// <c>auth_to_local</c> do. The first rule with a result wins. Immutable.
/// </summary>
public sealed partial class KerberosNameRules
{
    // Null stands for DEFAULT.
    private readonly Rule?[] _rules;

    private KerberosNameRules(Rule?[] rules) => _rules = rules;

    /// <summary>Takes the first component of a principal of the default realm.</summary>
    public static KerberosNameRules Default { get; } = new([null]);

    /// <summary>Parses rules such as <c>RULE:[2:$1@$0](.*@CORP)s/@.*///L</c> and <c>DEFAULT</c>, with or without separators.</summary>
    /// <exception cref="FormatException">A rule is invalid, or there is none.</exception>
    public static KerberosNameRules Parse(string text)
    {
        List<Rule?> rules = [];
        int at = 0;
        for (Match found = NextRule().Match(text); found.Success; found = found.NextMatch())
        {
            rules.Add(found.Groups["count"].Success ? Rule.Of(found) : null);
            at += found.Length;
        }
        return at == text.Length && rules.Count > 0
            ? new([.. rules])
            : throw new FormatException($"'{text[at..]}' is neither DEFAULT nor a rule such as RULE:[1:$1@$0](.*@CORP)s/@.*//");
    }

    /// <summary>Returns null if no rule gives a name, or if the first name is empty or contains a slash or an at sign.</summary>
    public string? Map(KerberosName name, string defaultRealm) =>
        _rules
            .Select(rule =>
                rule is not null ? rule.Apply(name)
                : name.Realm == defaultRealm ? name.Primary
                : null
            )
            .FirstOrDefault(user => user is not null)
            is { Length: > 0 } user
        && !user.AsSpan().ContainsAny('/', '@')
            ? user
            : null;

    [GeneratedRegex(
        @"\G\s*(?:DEFAULT|RULE:\[(?<count>[12]):(?<format>[^\]]*)\](?:\((?<filter>[^)]*)\))?"
            + @"(?:s/(?<from>[^/]*)/(?<to>[^/]*)/(?<all>g)?)?/?(?<case>[LU])?)(?:[\s,]+|\z|(?=DEFAULT|RULE:))"
    )]
    private static partial Regex NextRule();

    [GeneratedRegex(@"\$([0-9]*)")]
    private static partial Regex Parameter();

    private sealed record Rule(int Components, string Format, Regex? Filter, Regex? From, string To, bool ReplacesAll, string Case)
    {
        public static Rule Of(Match found)
        {
            int components = int.Parse(found.Groups["count"].Value, CultureInfo.InvariantCulture);
            string format = found.Groups["format"].Value;
            if (Parameter().Matches(format).Any(each => each.Value is not ['$', var digit] || digit - '0' > components))
            {
                throw new FormatException($"The format '{format}' can use only $0, the realm, up to ${components}");
            }
            return new(
                components,
                format,
                found.Groups["filter"] is { Success: true } filter ? Compile($@"\A(?:{JavaPatterns.Translate(filter.Value)})\z") : null,
                found.Groups["from"] is { Success: true } from ? Compile(JavaPatterns.Translate(from.Value)) : null,
                found.Groups["to"].Value,
                found.Groups["all"].Success,
                found.Groups["case"].Value
            );
        }

        public string? Apply(KerberosName name)
        {
            string[] parts = name.Host is null ? [name.Realm, name.Primary] : [name.Realm, name.Primary, name.Host];
            if (parts.Length - 1 != Components)
            {
                return null;
            }
            string text = Parameter().Replace(Format, parameter => parts[parameter.Value[1] - '0']);
            if (Filter?.IsMatch(text) == false)
            {
                return null;
            }
            text = From?.Replace(text, To, ReplacesAll ? -1 : 1) ?? text;
#pragma warning disable CA1308 // The rule requests lower case.
            return Case switch
            {
                "L" => text.ToLowerInvariant(),
                "U" => text.ToUpperInvariant(),
                _ => text,
            };
#pragma warning restore CA1308
        }

        // Patterns match in linear time, so that a name cannot stall a thread.
        private static Regex Compile(string pattern)
        {
            try
            {
                return new Regex(pattern, RegexOptions.NonBacktracking | RegexOptions.CultureInvariant);
            }
            catch (Exception failure) when (failure is ArgumentException or NotSupportedException)
            {
                throw new FormatException($"A pattern cannot be used: {failure.Message.TrimEnd('.')}", failure);
            }
        }
    }
}
