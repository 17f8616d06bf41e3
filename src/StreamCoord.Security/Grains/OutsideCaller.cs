using StreamCoord.ZNodes;

namespace StreamCoord.Security;

/// <summary>The identity of an external app, established by the silo that it logged in to. Immutable.</summary>
/// <param name="Principal">The authenticated principal.</param>
/// <param name="Host">The client address.</param>
/// <param name="HasPassword">True if the app authenticated with a password, which can be revoked; false for a certificate.</param>
public sealed record OutsideCaller(Principal Principal, string Host, bool HasPassword)
{
    private const string ByPassword = "p";
    private const string ByCertificate = "c";

    /// <summary>The app's identity for znode operations.</summary>
    public ZNodeCaller ZNodeCaller => new(SessionId.None, [new AuthIdentity("ip", Host), ZNodePrincipals.IdentityOf(Principal.Name)]);

    /// <summary>Parses the output of <see cref="ToString"/>; returns null for invalid text.</summary>
    public static OutsideCaller? TryParse(string text) =>
        text.Split(' ', 3) is [ByPassword or ByCertificate, { Length: > 0 } host, { Length: > 0 } name] parts
            ? new OutsideCaller(Principal.User(name), host, parts[0] == ByPassword)
            : null;

    /// <inheritdoc/>
    public override string ToString() => $"{(HasPassword ? ByPassword : ByCertificate)} {Host} {Principal.Name}";
}
