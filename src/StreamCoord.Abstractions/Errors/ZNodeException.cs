using StreamCoord.ZNodes;

namespace StreamCoord.Client;

/// <summary>A znode request was rejected, or its outcome is unknown.</summary>
[GenerateSerializer, Alias("StreamCoord.ZNodeException")]
public sealed class ZNodeException : Exception
{
    /// <summary>Initializes a new instance.</summary>
    /// <param name="error">The ZooKeeper error code.</param>
    /// <param name="message">What is wrong and what to do.</param>
    /// <param name="cause">The underlying exception, or null.</param>
    public ZNodeException(ZNodeError error, string message, Exception? cause = null)
        : base($"{message} ({error})", cause) => Error = error;

    /// <summary>
    /// The ZooKeeper error code. After <see cref="ZNodeError.ConnectionLoss"/> or <see cref="ZNodeError.OperationTimeout"/>, the outcome of
    /// a write is unknown. After <see cref="ZNodeError.SessionExpired"/>, the session has ended.
    /// </summary>
    [Id(0)]
    public ZNodeError Error { get; }

    /// <summary>For a rejected multi, the result of each operation in order; otherwise empty.</summary>
    [Id(1)]
    public IReadOnlyList<ZNodeReply> Results { get; init; } = [];

    internal static ZNodeException Of(ZNodeReply reply) =>
        new(reply.Error, reply.Message ?? "The znode request was rejected.") { Results = reply.Results ?? [] };
}
