namespace StreamCoord.Client;

/// <summary>A record was not delivered, or the outcome is unknown.</summary>
[GenerateSerializer, Alias("StreamCoord.DeliveryFailedException")]
public sealed class DeliveryFailedException : StreamCoordException
{
    internal DeliveryFailedException(ErrorCode code, string message, bool mayBeWritten, Exception? cause = null)
        : base(code, message, cause) => MayBeWritten = mayBeWritten;

    /// <summary>
    /// True if the record may be in the log because an attempt had an unknown outcome. False if it was definitely not written.
    /// </summary>
    [Id(0)]
    public bool MayBeWritten { get; }
}
