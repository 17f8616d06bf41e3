using StreamCoord.Gateway.Kafka;
using StreamCoord.Security;
using StreamCoord.Silo.Securing;

namespace StreamCoord.Silo.Options;

/// <summary>Reads <see cref="AuthorizationOptions"/>, where the options are documented.</summary>
internal static class AuthorizationSettings
{
    public static AuthorizationOptions Read(SettingsReader settings, KafkaGatewayOptions kafka, string schemaTopic)
    {
        const string Key = "Authorization:SuperUsers";
        string[] superUsers = (settings.Text(Key, accepted: "User:name, separated by semicolons") ?? "").Split(
            ';',
            StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries
        );
        if (superUsers.FirstOrDefault(user => Principal.TryParse(user) is null) is { } wrong)
        {
            throw SettingsReader.Refuse(Key, wrong, "expected User:name, separated by semicolons");
        }
        return settings.Bind(
            new AuthorizationOptions
            {
                SchemaTopic = schemaTopic,
                HasSubtreeOwners = SecureSettings.Read(settings).IsEnabled,
                Trial = settings.Flag("Authorization:ReportOnly", false) ? new AuthorizationTrial(TimeProvider.System) : null,
                SuperUsers = superUsers.ToHashSet(),
                FailedAuthenticationDelayMs = kafka.FailedAuthenticationDelayMs,
                PrincipalMapping = kafka.PrincipalMapping,
            }
        );
    }
}
