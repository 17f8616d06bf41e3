using StreamCoord.ZNodes;

namespace StreamCoord.Grains.ZNodes;

/// <summary>
/// The writes of one connection. A client sends them without waiting, and relies on this: if one has taken effect, then so have those
/// before it, unless they were refused with an error. Guarded by the lock of the <see cref="WriteBatcher"/>.
/// </summary>
internal sealed class WriteChain
{
    // The sender's generation that took the last write.
    private long _generation;

    private int _inFlight;
    private bool _isBroken;

    /// <summary>Returns true if the client is not given this reply, and loses its connection instead.</summary>
    /// <remarks>
    /// REQUESTTIMEOUT is client-side only: ZooKeeper never sends it, and it crashes kazoo's reader thread. On SESSIONMOVED, ZooKeeper
    /// closes the connection without a response.
    /// </remarks>
    public static bool IsBrokenBy(ZNodeReply reply) =>
        reply.Error is ZNodeError.ConnectionLoss or ZNodeError.RequestTimeout or ZNodeError.SessionMoved;

    /// <summary>Returns whether the next write may be sent. The sequencer prevents gaps only within a generation.</summary>
    public bool TrySend(long generation)
    {
        _isBroken |= _inFlight > 0 && generation != _generation;
        if (_isBroken)
        {
            return false;
        }
        _generation = generation;
        _inFlight++;
        return true;
    }

    /// <summary>Records the outcome of a write that was sent.</summary>
    public void Settle(ZNodeReply reply)
    {
        _inFlight--;
        _isBroken |= IsBrokenBy(reply);
    }

    /// <summary>Records that a write was dropped before it was sent.</summary>
    public void Break() => _isBroken = true;
}
