namespace StreamCoord.Figures;

/// <summary>What is open on one silo.</summary>
/// <param name="Ports">Its listeners.</param>
/// <param name="Tolerated">What it has allowed only because of <c>Authorization:ReportOnly</c>.</param>
/// <param name="IsCut">Whether there were more such requests than it keeps.</param>
[GenerateSerializer, Immutable, Alias("StreamCoord.SiloSecurity")]
internal sealed record SiloSecurity(
    [property: Id(0)] IReadOnlyList<PortAccess> Ports,
    [property: Id(1)] IReadOnlyList<ToleratedRequest> Tolerated,
    [property: Id(2)] bool IsCut
);

/// <summary>A listener, and who can use it.</summary>
/// <param name="Protocol">kafka, zookeeper, http, schemas, dotnet, silo or quorum.</param>
/// <param name="Address">The host and port that clients connect to.</param>
/// <param name="IsEncrypted">Whether it accepts only TLS.</param>
/// <param name="Logins">How clients can log in: SASL mechanisms, or words such as certificate.</param>
/// <param name="Anonymous">What a client can do there without a login.</param>
/// <param name="Remedy">The options that close it; null if it is closed.</param>
[GenerateSerializer, Immutable, Alias("StreamCoord.PortAccess")]
internal sealed record PortAccess(
    [property: Id(0)] string Protocol,
    [property: Id(1)] string Address,
    [property: Id(2)] bool IsEncrypted,
    [property: Id(3)] IReadOnlyList<string> Logins,
    [property: Id(4)] string Anonymous,
    [property: Id(5)] string? Remedy
)
{
    /// <summary>The name of a Kafka listener. Null for other listeners.</summary>
    [Id(6)]
    internal string? Listener { get; init; }
}

/// <summary>Requests of one kind that authorization would deny.</summary>
/// <param name="User">The client's user.</param>
/// <param name="Host">The client's address.</param>
/// <param name="Reason">What it does, and why that would be denied.</param>
/// <param name="Command">The arguments of <c>streamcoord</c> that allow it; null if the client must log in, or an ACL denies it.</param>
/// <param name="AgeMs">The time since the last such request.</param>
[GenerateSerializer, Immutable, Alias("StreamCoord.ToleratedRequest")]
public sealed record ToleratedRequest(
    [property: Id(0)] string User,
    [property: Id(1)] string Host,
    [property: Id(2)] string Reason,
    [property: Id(3)] string? Command,
    [property: Id(4)] long AgeMs
);

internal interface ISiloSecurity
{
    /// <summary>Whether it was started with <c>--secure</c>.</summary>
    bool IsSecured { get; }

    SiloSecurity Describe();
}
