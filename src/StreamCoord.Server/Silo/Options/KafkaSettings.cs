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
        return new KafkaGatewayOptions
        {
            RequestBytesMax = settings.Number("Kafka:RequestBytesMax", defaults.RequestBytesMax, 1_024, 1_073_741_824),
            FetchBytesMax = settings.Number("Kafka:FetchBytesMax", defaults.FetchBytesMax, 1_024, 1_073_741_824),
            IdleMs = settings.Number("Kafka:IdleMs", defaults.IdleMs, 1_000, int.MaxValue),
            FetchSessionsMax = settings.Number("Kafka:FetchSessionsMax", defaults.FetchSessionsMax, 0, 1_000_000),
            FetchSessionPartitionsMax = settings.Number(
                "Kafka:FetchSessionPartitionsMax",
                defaults.FetchSessionPartitionsMax,
                0,
                100_000_000
            ),
            ReplicaSelector = settings.Choice("Kafka:ReplicaSelector", defaults.ReplicaSelector),
            Security = settings.Choice("Kafka:Security", defaults.Security),
            SaslMechanisms = ReadMechanisms(
                settings,
                [
                    .. defaults.SaslMechanisms,
                    .. oauth.Issuer is null ? [] : new[] { SaslMechanism.OAuthBearer },
                    .. kerberos.KeytabPath is null ? [] : new[] { SaslMechanism.Gssapi },
                ]
            ),
            SaslMessageBytesMax = settings.Number("Kafka:SaslMessageBytesMax", defaults.SaslMessageBytesMax, 512, 1_048_576),
            AuthenticateMs = settings.Number("Kafka:AuthenticateMs", defaults.AuthenticateMs, 100, int.MaxValue),
            ReauthenticateMs = settings.Number("Kafka:ReauthenticateMs", defaults.ReauthenticateMs, 0, int.MaxValue),
            FailedAuthenticationDelayMs = ReadFailedAuthenticationDelay(settings),
            PrincipalMapping = ReadMapping(settings),
            ConnectionsMax = settings.Number("Kafka:ConnectionsMax", defaults.ConnectionsMax, 1, int.MaxValue),
            ConnectionsMaxPerAddress = settings.Number(
                "Kafka:ConnectionsMaxPerAddress",
                defaults.ConnectionsMaxPerAddress,
                1,
                int.MaxValue
            ),
        };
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

    /// <summary>Reads the delay before responding to a failed authentication, in milliseconds.</summary>
    public static int ReadFailedAuthenticationDelay(SettingsReader settings) =>
        settings.Number("Kafka:FailedAuthenticationDelayMs", new KafkaGatewayOptions().FailedAuthenticationDelayMs, 0, 60_000);

    /// <summary>Reads the rules that map certificate subjects to user names.</summary>
    public static PrincipalMapping ReadMapping(SettingsReader settings)
    {
        const string Key = "Kafka:PrincipalMappingRules";
        string rules = settings.Text(Key, "DEFAULT", "DEFAULT or RULE:pattern/replacement/[LU], separated by commas")!;
        return PrincipalMapping.TryParse(rules, out PrincipalMapping mapping) is { } problem
            ? throw SettingsReader.Refuse(Key, rules, $"it cannot be read: {problem}")
            : mapping;
    }
}
