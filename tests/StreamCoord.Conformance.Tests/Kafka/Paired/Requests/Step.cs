namespace StreamCoord.Conformance.Tests.Kafka.Paired.Requests;

/// <summary>A request of a sequence. Its content follows from the seed and the responses before it, so steps can be removed.</summary>
/// <param name="Kind">What it asks for.</param>
/// <param name="Version">The API version.</param>
/// <param name="Seed">The seed of its content.</param>
/// <param name="IsPipelined">Whether it is sent without waiting for the previous response.</param>
internal sealed record Step(RequestKind Kind, short Version, int Seed, bool IsPipelined)
{
    /// <summary>Only a sequence's last request may be one after which the brokers' states differ on purpose.</summary>
    public bool IsLast { get; init; }

    /// <summary>Whether its sequence runs as a user to whom ACLs apply, and not as a super user.</summary>
    public bool IsLimited { get; init; }
}
