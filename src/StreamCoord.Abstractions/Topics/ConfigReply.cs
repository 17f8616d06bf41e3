namespace StreamCoord.Topics;

/// <summary>The result of altering configs. Immutable.</summary>
/// <param name="Error"><see cref="ErrorCode.None"/> if all changes were applied; otherwise none was.</param>
/// <param name="Message">The error message; null on success.</param>
internal sealed record ConfigReply(ErrorCode Error, string? Message)
{
    /// <summary>Success.</summary>
    public static ConfigReply Done { get; } = new(ErrorCode.None, null);
}
