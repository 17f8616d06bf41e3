using StreamCoord.ZNodes;

namespace StreamCoord.Grains.ZNodes;

/// <summary>A write that is waiting for its response.</summary>
/// <param name="request">The write.</param>
internal abstract class PendingWrite(WriteRequest request)
{
    /// <summary>The write.</summary>
    public WriteRequest Request => request;

    /// <summary>
    /// Receives the response, once. Must not block: one thread completes many writes, and it may hold the write queue's lock.
    /// </summary>
    public abstract void Complete(ZNodeReply reply);
}
