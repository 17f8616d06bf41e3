namespace StreamCoord.Api.Models;

/// <summary>How to reach a source. The certificates and the key are PEM text, and imply TLS. It is never returned.</summary>
/// <param name="SaslMechanism">PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512 for a user, GSSAPI or OAUTHBEARER.</param>
public sealed record MirrorConnection(
    string? BootstrapServers,
    bool? Tls = null,
    string? CaCertificate = null,
    string? Certificate = null,
    string? Key = null,
    string? SaslMechanism = null,
    string? User = null,
    string? Password = null
)
{
    /// <summary>The content of a keytab, in Base64.</summary>
    public string? SaslKerberosKeytab { get; init; }

    /// <summary>By default, the keytab's only principal.</summary>
    public string? SaslKerberosPrincipal { get; init; }

    /// <summary>By default, kafka.</summary>
    public string? SaslKerberosServiceName { get; init; }

    /// <summary>The HTTPS URL that grants tokens for client credentials.</summary>
    public string? SaslOauthbearerTokenEndpointUrl { get; init; }

    /// <summary>The client's name there.</summary>
    public string? SaslOauthbearerClientId { get; init; }

    /// <summary>Its secret.</summary>
    public string? SaslOauthbearerClientSecret { get; init; }

    /// <summary>Scopes, separated by spaces.</summary>
    public string? SaslOauthbearerScope { get; init; }

    /// <summary>SASL extensions, as name=value, separated by commas.</summary>
    public string? SaslOauthbearerExtensions { get; init; }

    /// <summary>The authorities of the token endpoint, as PEM text. By default, those of the silos' system.</summary>
    public string? SaslOauthbearerCaCertificate { get; init; }

    /// <inheritdoc/>
    public override string ToString() => BootstrapServers ?? "";
}

/// <summary>A new mirror or a change. What is left out has its default, or stays.</summary>
/// <param name="Topics">Names or regular expressions; empty for all.</param>
/// <param name="BytesPerSecond">The limit per silo; 0 for none.</param>
public sealed record MirrorDefinition(
    MirrorConnection? Source = null,
    string[]? Topics = null,
    string[]? ExcludedTopics = null,
    string[]? Znodes = null,
    bool? Groups = null,
    bool? Acls = null,
    long? BytesPerSecond = null,
    bool? Paused = null
);

/// <summary>A mirror of another cluster.</summary>
/// <param name="State">copying, disconnected, paused, promoting or promoted.</param>
/// <param name="Problems">What keeps it from copying, or blocks a move.</param>
/// <param name="Warnings">What was or may be lost.</param>
public sealed record MirrorDetail(
    string Name,
    string BootstrapServers,
    string State,
    MirrorDefinition Settings,
    IReadOnlyList<MirrorTopic> Topics,
    IReadOnlyList<MirrorGroup> Groups,
    MirrorZNodes? Znodes,
    IReadOnlyList<string> Problems,
    IReadOnlyList<string> Warnings
);

/// <summary>A mirrored topic.</summary>
/// <param name="State">resyncing, copying, paused, stopped, promoting or promoted.</param>
/// <param name="Lag">The source's offsets that are not here; null if unknown.</param>
/// <param name="PromotedAt">After the promotion, the offset of each partition at which the copy ended.</param>
public sealed record MirrorTopic(string Name, string State, int Partitions, long? Lag, IReadOnlyList<long> PromotedAt)
{
    /// <summary>The id of the copy, if it is known.</summary>
    public string? TopicId { get; init; }
}

/// <summary>A group of the source. Once it has moved here, its offsets are no longer copied.</summary>
public sealed record MirrorGroup(string Name, bool HasMoved, bool IsActiveAtSource);

/// <summary>The mirrored subtrees, with the source's last applied zxid.</summary>
public sealed record MirrorZNodes(string State, long Zxid, long? Lag);

/// <summary>What a mirror would copy, and what it would not.</summary>
/// <param name="Bytes">The size of one replica; null if the source does not show it.</param>
public sealed record MirrorCheckResult(
    string ClusterId,
    int Topics,
    int Partitions,
    long Offsets,
    long? Bytes,
    int Groups,
    int Acls,
    IReadOnlyList<string> Problems,
    IReadOnlyList<string> LeftBehind
)
{
    /// <summary>What to do or know before the clients move.</summary>
    public IReadOnlyList<string>? Advice { get; init; }
}

/// <summary>One step of copying a topic to another Kafka cluster.</summary>
/// <param name="TargetTopic">By default, the topic's own name.</param>
/// <param name="From">The first offset of each partition; by default, its start.</param>
/// <param name="To">The end of each partition; by default, its high watermark.</param>
public sealed record TopicPush(
    MirrorConnection? Target = null,
    string? TargetTopic = null,
    IReadOnlyList<long>? From = null,
    IReadOnlyList<long>? To = null
)
{
    /// <summary>The topic that the offsets belong to. The step is refused if another topic has the name now.</summary>
    public string? TopicId { get; init; }
}

/// <summary>How far a step has copied. The copy is complete when the next offsets equal the ends.</summary>
/// <param name="Problem">Why the copy cannot continue, or null.</param>
public sealed record TopicPushResult(
    long Records,
    IReadOnlyList<long> Next,
    IReadOnlyList<long> To,
    string? Problem,
    IReadOnlyList<string> Warnings
)
{
    /// <summary>The topic that the offsets belong to. Pass it to the next step.</summary>
    public string? TopicId { get; init; }
}
