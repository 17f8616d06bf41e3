using StreamCoord.Backups;

namespace StreamCoord.Mirrors;

/// <summary>Manages the mirrors of other clusters. Thread-safe. Changes are durable. Calls throw <see cref="MirrorException"/>.</summary>
internal interface IMirrors
{
    /// <summary>Describes all mirrors, by name.</summary>
    Task<IReadOnlyList<MirrorStatus>> ListAsync();

    /// <summary>Reads a source, and changes nothing.</summary>
    Task<MirrorForecast> CheckAsync(MirrorSource source, MirrorSettings settings, CancellationToken cancellationToken);

    /// <summary>Runs a command, and returns the mirror's state afterwards.</summary>
    Task<MirrorStatus> RunAsync(string name, MirrorCommand command);
}

/// <summary>What to do with a mirror.</summary>
internal enum MirrorAction
{
    /// <summary>Nothing.</summary>
    Describe,

    /// <summary>Creates it. The source must respond.</summary>
    Create,

    /// <summary>Changes settings, or replaces the source's address together with its credentials.</summary>
    Alter,

    /// <summary>Waits until everything that the source has now is here, including the offsets of groups.</summary>
    Sync,

    /// <summary>Waits until the source has stopped growing and is copied, and makes the copy writable.</summary>
    Promote,

    /// <summary>Makes the copy writable without the source.</summary>
    Failover,

    /// <summary>Saves and removes what differs from the source, and follows it again.</summary>
    Resync,

    /// <summary>Deletes a mirror that has nothing read-only left. The data stays.</summary>
    Delete,
}

/// <summary>A request to a mirror. Without topics, it applies to all topics and the znodes.</summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.MirrorCommand")]
internal sealed record MirrorCommand(
    [property: Id(0)] MirrorAction Action,
    [property: Id(1)] MirrorSource? Source = null,
    [property: Id(2)] MirrorSettings? Settings = null,
    [property: Id(3)] string[]? Topics = null,
    [property: Id(4)] int TimeoutMs = 30_000
)
{
    /// <summary>The longest timeout: an hour.</summary>
    public const int TimeoutMsMax = 3_600_000;
}

/// <summary>A mirror refused a request, or could not complete it.</summary>
internal sealed class MirrorException(ErrorCode error, string message) : Exception(message)
{
    /// <summary>The kind of failure.</summary>
    public ErrorCode Error => error;

    /// <summary>Throws if a reply has an error.</summary>
    public static void ThrowIfFailed(ErrorCode error, string? message)
    {
        if (error != ErrorCode.None)
        {
            throw new MirrorException(error, message ?? $"{error.WireName()}.");
        }
    }
}

/// <summary>The error messages for clients of a mirrored topic.</summary>
internal static class MirrorMessages
{
    /// <summary>The message of <see cref="ErrorCode.PolicyViolation"/> for a write.</summary>
    public static string ReadOnly(string mirror) =>
        RestoreMark.IdIn(mirror) is not null
            ? RestoreMark.ReadOnly
            : $"The topic is read-only, because the mirror '{mirror}' copies it. "
                + $"Write to the source, or run 'streamcoord mirror promote {mirror}'.";
}
