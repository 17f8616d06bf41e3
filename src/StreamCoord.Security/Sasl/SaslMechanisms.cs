namespace StreamCoord.Security;

/// <summary>Converts between <see cref="SaslMechanism"/> values and their names.</summary>
public static class SaslMechanisms
{
    /// <summary>The name that clients and configurations use.</summary>
    public static string Name(this SaslMechanism mechanism) =>
        mechanism switch
        {
            SaslMechanism.Plain => "PLAIN",
            SaslMechanism.ScramSha256 => "SCRAM-SHA-256",
            SaslMechanism.OAuthBearer => "OAUTHBEARER",
            SaslMechanism.Gssapi => "GSSAPI",
            _ => "SCRAM-SHA-512",
        };

    /// <summary>Finds a mechanism by name; null if unknown.</summary>
    public static SaslMechanism? Find(string name) =>
        Enum.GetValues<SaslMechanism>()
            .Select(mechanism => (SaslMechanism?)mechanism)
            .FirstOrDefault(mechanism => mechanism!.Value.Name() == name);
}
