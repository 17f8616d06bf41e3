namespace StreamCoord.Grains.Shares;

/// <summary>An expected failure of a share request, which its grain turns into a response.</summary>
internal sealed class ShareException(ErrorCode error, string? message) : Exception(message ?? error.WireName())
{
    public ErrorCode Error => error;

    public static void ThrowIfFailed(ErrorCode error, string? message)
    {
        if (error != ErrorCode.None)
        {
            throw new ShareException(error, message);
        }
    }
}
