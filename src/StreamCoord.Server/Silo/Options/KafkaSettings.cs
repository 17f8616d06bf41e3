using StreamCoord.Gateway.Kafka;
using StreamCoord.Gateway.Kafka.Clients;
using StreamCoord.Security;

namespace StreamCoord.Silo.Options;

/// <summary>Reads <see cref="KafkaGatewayOptions"/>, where the options are documented.</summary>
internal static class KafkaSettings
{
    public static KafkaGatewayOptions Read(SettingsReader settings, OAuthSettings oauth, KerberosOptions kerberos)
    {
        var defaults = new KafkaGatewayOptions();
        return settings.Bind(
            new KafkaGatewayOptions
            {
                SaslMechanisms = ReadMechanisms(
                    settings,
                    [
                        .. defaults.SaslMechanisms,
                        .. oauth.Issuer is null ? [] : new[] { SaslMechanism.OAuthBearer },
                        .. kerberos.KeytabPath is null ? [] : new[] { SaslMechanism.Gssapi },
                    ]
                ),
                PrincipalMapping = ReadMapping(settings),
            }
        );
    }

    private static SaslMechanism[] ReadMechanisms(SettingsReader settings, IReadOnlyList<SaslMechanism> byDefault)
    {
        const string Key = "Kafka:SaslMechanisms";
        string all = string.Join(',', byDefault.Select(mechanism => mechanism.Name()));
        string text = settings.Text(Key, all, $"any of {all}")!;
        SaslMechanism?[] mechanisms = [.. text.Split(',').Select(name => SaslMechanisms.Find(name.Trim()))];
        string hint = mechanisms.Except(byDefault.Cast<SaslMechanism?>()).FirstOrDefault() switch
        {
            SaslMechanism.OAuthBearer => $"; OAUTHBEARER needs StreamCoord:{OAuthSettings.IssuerKey}",
            SaslMechanism.Gssapi => $"; GSSAPI needs StreamCoord:{KerberosSettings.KeytabKey}",
            _ => "",
        };
        return mechanisms.Any(mechanism => mechanism is not { } known || !byDefault.Contains(known))
            ? throw SettingsReader.Refuse(Key, text, $"expected any of {all}, separated by commas{hint}")
            : [.. mechanisms.Select(one => one!.Value).Distinct()];
    }

    /// <summary>Reads the rules that map certificate subjects to user names.</summary>
    private static PrincipalMapping ReadMapping(SettingsReader settings)
    {
        const string Key = "Kafka:PrincipalMappingRules";
        string rules = settings.Text(Key, "DEFAULT", "DEFAULT or RULE:pattern/replacement/[LU], separated by commas")!;
        return PrincipalMapping.TryParse(rules, out PrincipalMapping mapping) is { } problem
            ? throw SettingsReader.Refuse(Key, rules, $"it cannot be read: {problem}")
            : mapping;
    }
}
