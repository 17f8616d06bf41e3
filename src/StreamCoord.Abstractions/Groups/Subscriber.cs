namespace StreamCoord.Groups;

/// <summary>The client of a group's member, whose ACLs decide which topics its pattern matches. Immutable.</summary>
/// <param name="Principal">The user, such as <c>User:alice</c>.</param>
/// <param name="Host">The client's address.</param>
/// <param name="ClaimedRoles">The roles in the user's token, in ordinal order.</param>
[GenerateSerializer, Immutable, Alias("StreamCoord.Subscriber")]
internal sealed record Subscriber(
    [property: Id(0)] string Principal,
    [property: Id(1)] string Host,
    [property: Id(2)] string[] ClaimedRoles
)
{
    public bool Equals(Subscriber? other) =>
        other is not null && (Principal, Host) == (other.Principal, other.Host) && ClaimedRoles.SequenceEqual(other.ClaimedRoles);

    public override int GetHashCode() => HashCode.Combine(Principal, Host);

    public override string ToString() => string.Join(' ', [Principal, Host, .. ClaimedRoles]);
}
