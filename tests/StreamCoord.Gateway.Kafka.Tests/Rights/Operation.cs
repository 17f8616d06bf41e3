using StreamCoord.Security;

namespace StreamCoord.Gateway.Kafka.Tests.Rights;

/// <summary>The authorization result that a client observed.</summary>
internal enum Outcome
{
    /// <summary>The request was authorized, whether or not it succeeded.</summary>
    Allowed,

    /// <summary>The request was denied, or the requested item was omitted.</summary>
    Refused,
}

/// <summary>A required permission, on either the cluster or the resource that the test names.</summary>
internal sealed record Right(AclOperation Operation, AclResourceType Type);

/// <summary>A row of the matrix: an operation of one protocol, and how a client calls it.</summary>
/// <param name="Name">The protocol and the operation, as the silo lists it.</param>
/// <param name="Needs">The required permissions. Empty if every user may call it.</param>
/// <param name="CallAsync">Calls the operation as a user (null for anonymous) on the named resource.</param>
internal sealed record Operation(string Name, Right[] Needs, Func<string?, string, Task<Outcome>> CallAsync)
{
    /// <summary>Whether clients without a login may call it.</summary>
    public bool IsOpen { get; init; }

    /// <summary>Whether the call first gives the topic a table, as the administrator.</summary>
    public bool NeedsTable => Name.EndsWith("/tables", StringComparison.Ordinal);
}
