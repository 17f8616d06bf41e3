namespace StreamCoord.Client;

/// <summary>A transaction cannot be committed, and none of its writes take effect. Abort it and begin a new one.</summary>
[GenerateSerializer, Alias("StreamCoord.TransactionFailedException")]
public sealed class TransactionFailedException : StreamCoordException
{
    internal TransactionFailedException(ErrorCode code, string message, Exception? cause = null)
        : base(code, $"The transaction cannot be committed: {message} Abort it and begin a new one.", cause) { }
}
