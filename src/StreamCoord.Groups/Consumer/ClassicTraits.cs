namespace StreamCoord.Groups.Consumer;

/// <summary>The extra state of a classic-protocol member in a consumer group: Kafka's ClassicMemberMetadata. Immutable.</summary>
/// <param name="SessionTimeoutMs">The session timeout, which classic members choose themselves.</param>
/// <param name="Protocols">The supported protocols in order of preference; at least one.</param>
public sealed record ClassicTraits(int SessionTimeoutMs, IReadOnlyList<GroupProtocol> Protocols)
{
    /// <summary>The protocol reported as selected. The server assigns partitions, so the member's first preference is used.</summary>
    public string Protocol => Protocols[0].Name;

    /// <summary>The version in which its assignment is encoded.</summary>
    public short AssignmentVersion => EmbeddedSubscription.TryRead(Protocols[0].Metadata.Span)?.Version ?? 0;

    /// <summary>Whether it supports a protocol.</summary>
    public bool Knows(string protocol) => Protocols.Any(supported => supported.Name == protocol);

    /// <inheritdoc/>
    public bool Equals(ClassicTraits? other) =>
        other is not null
        && SessionTimeoutMs == other.SessionTimeoutMs
        && Protocols.Count == other.Protocols.Count
        && Protocols
            .Zip(other.Protocols)
            .All(pair => pair.First.Name == pair.Second.Name && pair.First.Metadata.Span.SequenceEqual(pair.Second.Metadata.Span));

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(SessionTimeoutMs, Protocols.Count);
}
