using StreamCoord.ZNodes;

namespace StreamCoord.Grains.ZNodes;

/// <summary>A write that is waiting for its response.</summary>
/// <param name="request">The write.</param>
/// <param name="chain">The writes of its connection, if it has one.</param>
internal abstract class PendingWrite(WriteRequest request, WriteChain? chain = null)
{
    /// <summary>The write.</summary>
    public WriteRequest Request => request;

    public WriteChain? Chain => chain;

    /// <summary>
    /// Receives the response, once. Must not block: one thread completes many writes, and it may hold the write queue's lock.
    /// </summary>
    public abstract void Complete(ZNodeReply reply);
}
