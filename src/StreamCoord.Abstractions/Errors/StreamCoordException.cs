namespace StreamCoord.Client;

/// <summary>The cluster rejected a request or was unreachable for too long.</summary>
[GenerateSerializer, Alias("StreamCoord.StreamCoordException")]
public class StreamCoordException : Exception
{
    /// <summary>Initializes a new instance.</summary>
    /// <param name="code">The Kafka error code.</param>
    /// <param name="message">What is wrong and what to do.</param>
    /// <param name="cause">The underlying exception, or null.</param>
    public StreamCoordException(ErrorCode code, string message, Exception? cause = null)
        : base($"{message} ({code.WireName()})", cause) => (Code, Detail) = (code, message);

    /// <summary>The Kafka error code; <see cref="ErrorCode.RequestTimedOut"/> if no silo responded in time.</summary>
    [Id(0)]
    public ErrorCode Code { get; }

    /// <summary>Whether retrying the same request may succeed.</summary>
    public bool IsRetriable => Code.IsRetriable();

    /// <summary>The message without the code.</summary>
    [Id(1)]
    internal string Detail { get; }
}
