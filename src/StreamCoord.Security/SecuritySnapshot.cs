namespace StreamCoord.Security;

/// <summary>A snapshot of the stored ACLs, credentials and quotas. Immutable.</summary>
/// <param name="Acls">The access control lists.</param>
/// <param name="Users">Credentials, by user.</param>
/// <param name="Quotas">The quotas.</param>
public sealed record SecuritySnapshot(AclSet Acls, IReadOnlyDictionary<string, UserCredentials> Users, QuotaTable Quotas)
{
    /// <summary>The empty snapshot.</summary>
    public static SecuritySnapshot Empty { get; } = new(AclSet.Empty, new Dictionary<string, UserCredentials>(), QuotaTable.Empty);

    /// <summary>
    /// A number for each stored user, valid on this silo. It stays with a new password, and changes when the user is created again.
    /// </summary>
    public IReadOnlyDictionary<string, long> Incarnations { get; init; } = new Dictionary<string, long>();
}
