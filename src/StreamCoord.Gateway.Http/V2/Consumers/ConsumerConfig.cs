using StreamCoord.Security;

namespace StreamCoord.Gateway.Http.V2;

/// <summary>The settings of a v2 consumer. Immutable.</summary>
/// <param name="Group">The group id.</param>
/// <param name="Name">The instance name, unique within the group on this silo.</param>
/// <param name="Format">The format of keys and values.</param>
/// <param name="ResetTo">Where to start if the committed offset is missing or out of range.</param>
/// <param name="CommitsItself">Whether delivered records are auto-committed on the next read and on close.</param>
/// <param name="RequestTimeoutMs">The default time to wait for records.</param>
/// <param name="ClientHost">The client's address, for display.</param>
/// <param name="Owner">The creator, the only principal allowed to use the consumer. Null if access control is off.</param>
internal sealed record ConsumerConfig(
    string Group,
    string Name,
    EmbeddedFormat Format,
    OffsetReset ResetTo,
    bool CommitsItself,
    int RequestTimeoutMs,
    string ClientHost,
    Principal? Owner
)
{
    /// <summary>Whether it was created in /v1, and commits by receipt. Each version of the API sees only its own consumers.</summary>
    public bool IsOfV1 { get; init; }

    /// <summary>A consumer of /v1 is a static member, so that its name is unique in the group across all silos.</summary>
    public string? InstanceId => IsOfV1 ? Name : null;
}

/// <summary>Where a consumer begins in a partition without a committed offset.</summary>
internal enum OffsetReset
{
    /// <summary>At the end: only what is written from now on.</summary>
    Latest,

    /// <summary>At the beginning.</summary>
    Earliest,

    /// <summary>No reset: the read fails.</summary>
    None,
}
