namespace StreamCoord.Security;

/// <summary>
/// Whom a request is authorized for: a user at an address, with its roles. Get one from <see cref="AclSet.RequesterOf"/>.
/// </summary>
/// <param name="Principal">The user, such as <c>User:alice</c>.</param>
/// <param name="Host">The client address.</param>
/// <param name="Assigned">The roles that the cluster stores for the user, such as <c>Role:reader</c>; null for none.</param>
/// <param name="Claimed">The roles in the user's token; null for none.</param>
public readonly record struct Requester(
    string Principal,
    string Host,
    IReadOnlySet<string>? Assigned = null,
    IReadOnlySet<string>? Claimed = null
)
{
    /// <summary>All of its roles, by name.</summary>
    public IEnumerable<string> Roles =>
        (Assigned ?? Enumerable.Empty<string>()).Union(Claimed ?? Enumerable.Empty<string>()).Order(StringComparer.Ordinal);

    /// <summary>Whether it has a role, which is given as a principal.</summary>
    public bool Has(string role) => Assigned?.Contains(role) == true || Claimed?.Contains(role) == true;
}
