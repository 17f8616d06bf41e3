namespace StreamCoord.Groups;

/// <summary>
/// A classic consumer's subscription: Kafka's ConsumerProtocolSubscription, versions 0 to 3, and the same prefix of later versions.
/// Immutable.
/// </summary>
/// <param name="Version">The version.</param>
/// <param name="Topics">The subscribed topics.</param>
/// <param name="Owned">The partitions it keeps while rejoining. Empty with eager rebalancing, as in version 0.</param>
/// <param name="RackId">The rack id, or null.</param>
internal sealed record EmbeddedSubscription(
    short Version,
    IReadOnlyList<string> Topics,
    IReadOnlyList<TopicPartition> Owned,
    string? RackId
)
{
    private const short FirstVersionWithOwned = 1;
    private const short FirstVersionWithGeneration = 2;
    private const short FirstVersionWithRack = 3;

    /// <summary>Parses a subscription, or returns null if it is malformed.</summary>
    public static EmbeddedSubscription? TryRead(ReadOnlySpan<byte> bytes)
    {
        var reader = new EmbeddedReader(bytes);
        short version = reader.Int16();
        string[] topics = reader.Topics();
        reader.Bytes();
        // Some clients declare version 1 but send only the fields of version 0.
        List<TopicPartition> owned = version >= FirstVersionWithOwned && !reader.IsAtEnd ? reader.Partitions() : [];
        if (version >= FirstVersionWithGeneration)
        {
            reader.Int32();
        }
        string? rackId = version >= FirstVersionWithRack ? reader.NullableString() : null;
        return version < 0 || reader.HasFailed ? null : new EmbeddedSubscription(version, topics, owned, rackId is "" ? null : rackId);
    }
}
