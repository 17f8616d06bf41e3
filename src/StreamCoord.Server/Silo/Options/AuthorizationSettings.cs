using StreamCoord.Security;

namespace StreamCoord.Silo.Options;

/// <summary>Reads <see cref="AuthorizationOptions"/>, where the options are documented.</summary>
internal static class AuthorizationSettings
{
    public static AuthorizationOptions Read(SettingsReader settings, string schemaTopic)
    {
        const string Key = "Authorization:SuperUsers";
        var defaults = new AuthorizationOptions();
        bool isEnabled = settings.Flag("Authorization:Enabled", defaults.Enabled);
        string[] superUsers = (settings.Text(Key, accepted: "User:name, separated by semicolons") ?? "").Split(
            ';',
            StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries
        );
        if (superUsers.FirstOrDefault(user => Principal.TryParse(user) is null) is { } wrong)
        {
            throw SettingsReader.Refuse(Key, wrong, "expected User:name, separated by semicolons");
        }
        return new AuthorizationOptions
        {
            Enabled = isEnabled,
            SchemaTopic = schemaTopic,
            SuperUsers = superUsers.ToHashSet(),
            AllowIfNoAcl = settings.Flag("Authorization:AllowIfNoAcl", defaults.AllowIfNoAcl),
            FailedAuthenticationDelayMs = KafkaSettings.ReadFailedAuthenticationDelay(settings),
            PrincipalMapping = KafkaSettings.ReadMapping(settings),
        };
    }
}
