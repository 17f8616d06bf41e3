namespace StreamCoord.Mirrors;

/// <summary>
/// How to reach another cluster's Kafka listener. The certificates and the key are PEM text, and imply TLS. <c>ToString</c> reveals no
/// secret.
/// </summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.MirrorSource")]
public sealed record MirrorSource(
    [property: Id(0)] string Servers,
    [property: Id(1)] bool UsesTls = false,
    [property: Id(2)] string? Authority = null,
    [property: Id(3)] string? Certificate = null,
    [property: Id(4)] string? Key = null,
    [property: Id(5)] string? Mechanism = null,
    [property: Id(6)] string? User = null,
    [property: Id(7)] string? Password = null
)
{
    /// <summary>The credentials for the mechanism GSSAPI.</summary>
    [Id(8)]
    public MirrorKerberos? Kerberos { get; init; }

    /// <summary>The credentials for the mechanism OAUTHBEARER.</summary>
    [Id(9)]
    public MirrorOAuth? OAuth { get; init; }

    /// <inheritdoc/>
    public override string ToString() => Servers;
}

/// <summary>What a mirror copies. Null stands for the default or, in a change, for the present value.</summary>
/// <param name="Topics">Names, or regular expressions for whole names. By default, all topics that are not internal.</param>
/// <param name="ExcludedTopics">Exceptions, in the same form.</param>
/// <param name="ZNodes">The roots of the subtrees to copy from another StreamCoord cluster.</param>
/// <param name="CopiesGroups">Whether group offsets follow. Default true.</param>
/// <param name="CopiesAcls">Whether ACLs follow. Default true.</param>
/// <param name="BytesPerSecond">The limit for each silo. Default 0, which is none.</param>
/// <param name="IsPaused">Whether copying is paused.</param>
[GenerateSerializer, Immutable, Alias("StreamCoord.MirrorSettings")]
internal sealed record MirrorSettings(
    [property: Id(0)] string[]? Topics = null,
    [property: Id(1)] string[]? ExcludedTopics = null,
    [property: Id(2)] string[]? ZNodes = null,
    [property: Id(3)] bool? CopiesGroups = null,
    [property: Id(4)] bool? CopiesAcls = null,
    [property: Id(5)] long? BytesPerSecond = null,
    [property: Id(6)] bool? IsPaused = null
)
{
    /// <summary>Returns these settings with a change applied.</summary>
    public MirrorSettings With(MirrorSettings change) =>
        new(
            change.Topics ?? Topics,
            change.ExcludedTopics ?? ExcludedTopics,
            change.ZNodes ?? ZNodes,
            change.CopiesGroups ?? CopiesGroups,
            change.CopiesAcls ?? CopiesAcls,
            change.BytesPerSecond ?? BytesPerSecond,
            change.IsPaused ?? IsPaused
        );
}
