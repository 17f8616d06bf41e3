using StreamCoord.ZNodes;

namespace StreamCoord.Grains.ZNodes;

/// <summary>Notes whether clients read this silo's tree. Their reads use no log, so an idle log side says nothing. Thread-safe.</summary>
internal sealed class ClientReads
{
    private bool _hasAny;

    /// <summary>The service's own reads have no origin, and do not count.</summary>
    public void Note(ZNodeCaller caller)
    {
        // Tested first, so that readers on many cores do not keep writing one cache line.
        if (!Volatile.Read(ref _hasAny) && caller.Origin is not null)
        {
            Volatile.Write(ref _hasAny, true);
        }
    }

    /// <summary>Returns whether a client has read since the previous call.</summary>
    public bool TakeAny() => Interlocked.Exchange(ref _hasAny, false);
}
