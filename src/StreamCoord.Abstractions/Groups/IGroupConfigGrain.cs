using StreamCoord.Topics;

namespace StreamCoord.Groups;

/// <summary>The configuration of one group, which need not exist. Key: the group id.</summary>
[Alias("StreamCoord.IGroupConfigGrain")]
internal interface IGroupConfigGrain : IGrainWithStringKey
{
    /// <summary>Gets the configs set for the group.</summary>
    [Alias("Describe")]
    Task<GroupConfigReply> Describe();

    /// <summary>Applies the changes atomically; durable when this returns.</summary>
    [Alias("Alter")]
    Task<GroupConfigReply> Alter(IReadOnlyList<ConfigChange> changes, bool validateOnly);
}

/// <summary>The outcome of a request about a group's configuration.</summary>
/// <param name="Error"><see cref="ErrorCode.None"/> on success.</param>
/// <param name="Message">The error message; null on success.</param>
/// <param name="Configs">The configs set for the group after the request. All others have their defaults.</param>
[GenerateSerializer, Immutable, Alias("StreamCoord.GroupConfigReply")]
internal sealed record GroupConfigReply(
    [property: Id(0)] ErrorCode Error,
    [property: Id(1)] string? Message,
    [property: Id(2)] IReadOnlyDictionary<string, string> Configs
)
{
    /// <summary>The version of the configuration that changes were validated against. Zero in other replies.</summary>
    [Id(3)]
    internal Zxid ConfigZxid { get; init; }

    /// <summary>Creates an error response. Nothing was changed.</summary>
    public static GroupConfigReply Refused(ErrorCode error, string message) => new(error, message, new Dictionary<string, string>());
}
