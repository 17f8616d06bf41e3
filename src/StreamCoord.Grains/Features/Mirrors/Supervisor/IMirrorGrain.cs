using StreamCoord.Mirrors;

namespace StreamCoord.Grains.Mirrors;

/// <summary>Runs one mirror. Key: its name.</summary>
[Alias("StreamCoord.IMirrorGrain")]
internal interface IMirrorGrain : IGrainWithStringKey
{
    /// <summary>Runs a command. Any command starts a mirror that is not running.</summary>
    [Alias("Run"), ResponseTimeout("01:05:00")]
    Task<MirrorReply> Run(MirrorCommand command);
}

[GenerateSerializer, Immutable, Alias("StreamCoord.MirrorReply")]
internal sealed record MirrorReply(
    [property: Id(0)] ErrorCode Error,
    [property: Id(1)] string? Message,
    [property: Id(2)] MirrorStatus? Status = null
);
