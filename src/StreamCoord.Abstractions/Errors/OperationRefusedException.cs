namespace StreamCoord;

/// <summary>Ends an operation of several steps with the error of one of them. The earlier steps stay done.</summary>
[GenerateSerializer, Alias("StreamCoord.OperationRefusedException")]
internal sealed class OperationRefusedException(ErrorCode error, string? detail) : Exception(detail ?? error.WireName())
{
    [Id(0)]
    public ErrorCode Error { get; } = error;

    /// <summary>The step's own message, if it had one.</summary>
    [Id(1)]
    public string? Detail { get; } = detail;

    public static void ThrowIfFailed(ErrorCode error, string? detail)
    {
        if (error != ErrorCode.None)
        {
            throw new OperationRefusedException(error, detail);
        }
    }
}
