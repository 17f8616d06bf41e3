namespace StreamCoord.Groups.Consumer;

/// <summary>
/// A member's metadata and subscription: Kafka's ConsumerGroupMemberMetadataValue. Immutable. Topics are distinct and in ordinal order.
/// </summary>
public sealed record MemberSubscription
{
    /// <summary>The static instance id, or null.</summary>
    public string? InstanceId { get; init; }

    /// <summary>The rack id, or null.</summary>
    public string? RackId { get; init; }

    /// <summary>The client id.</summary>
    public string ClientId { get; init; } = "";

    /// <summary>The client's host.</summary>
    public string ClientHost { get; init; } = "";

    /// <summary>The topics subscribed to by name.</summary>
    public IReadOnlyList<string> TopicNames { get; init; } = [];

    /// <summary>The regular expression for further topics, or null.</summary>
    public string? TopicPattern { get; init; }

    /// <summary>The client whose ACLs limit the pattern's topics; null without a pattern, or if no ACLs apply.</summary>
    internal Subscriber? Subscriber { get; init; }

    /// <summary>The time allowed for revoking partitions.</summary>
    public int RebalanceTimeoutMs { get; init; } = -1;

    /// <summary>The preferred assignor, or null.</summary>
    public string? Assignor { get; init; }

    /// <summary>The extra state of a classic-protocol member; null for a KIP-848 member.</summary>
    public ClassicTraits? Classic { get; init; }

    /// <summary>Applies a heartbeat, which carries only changed fields. A classic member becomes a KIP-848 member.</summary>
    public MemberSubscription With(ConsumerHeartbeatRequest request) =>
        this with
        {
            InstanceId = request.InstanceId ?? InstanceId,
            RackId = request.RackId ?? RackId,
            ClientId = request.ClientId,
            ClientHost = request.ClientHost,
            TopicNames = request.TopicNames is { } names ? [.. names.Distinct().Order(StringComparer.Ordinal)] : TopicNames,
            TopicPattern = request.TopicPattern is { } pattern ? (pattern.Length == 0 ? null : pattern) : TopicPattern,
            Subscriber = (request.TopicPattern ?? TopicPattern) is null or "" ? null : request.Subscriber ?? Subscriber,
            RebalanceTimeoutMs = request.RebalanceTimeoutMs == -1 ? RebalanceTimeoutMs : request.RebalanceTimeoutMs,
            Assignor = request.Assignor ?? Assignor,
            Classic = null,
        };

    /// <summary>Applies a classic JoinGroup.</summary>
    internal MemberSubscription With(JoinGroupRequest request, EmbeddedSubscription said) =>
        new()
        {
            InstanceId = request.GroupInstanceId ?? InstanceId,
            RackId = said.RackId ?? RackId,
            ClientId = request.ClientId,
            ClientHost = request.ClientHost,
            TopicNames = [.. said.Topics.Distinct().Order(StringComparer.Ordinal)],
            RebalanceTimeoutMs = request.RebalanceTimeoutMs <= 0 ? request.SessionTimeoutMs : request.RebalanceTimeoutMs,
            Classic = new ClassicTraits(request.SessionTimeoutMs, request.Protocols),
        };

    /// <summary>Returns true if the topic names, the pattern and its client are equal.</summary>
    public bool ReadsTheSameAs(MemberSubscription other) =>
        TopicPattern == other.TopicPattern && Subscriber == other.Subscriber && TopicNames.SequenceEqual(other.TopicNames);

    /// <inheritdoc/>
    public bool Equals(MemberSubscription? other) =>
        other is not null
        && ReadsTheSameAs(other)
        && (InstanceId, RackId, ClientId, ClientHost, RebalanceTimeoutMs, Assignor, Classic)
            == (other.InstanceId, other.RackId, other.ClientId, other.ClientHost, other.RebalanceTimeoutMs, other.Assignor, other.Classic);

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(InstanceId, ClientId, TopicNames.Count, TopicPattern, RebalanceTimeoutMs);
}
