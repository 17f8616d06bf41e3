using System.Runtime.InteropServices;

namespace StreamCoord.Coordination.Sessions;

/// <summary>
/// Tracks the connection that owns each session: the most recent one in the cluster. Writes from an older connection are rejected with
/// SESSIONMOVED, however late they arrive.
/// </summary>
/// <remarks>
/// Owner numbers increase, also across terms. A new term learns them only from writes, so the silo of an older connection must find the
/// moves of earlier terms in its tree. In memory only; not thread-safe.
/// </remarks>
/// <param name="term">The sequencer's leader epoch.</param>
public sealed class SessionOwners(LeaderEpoch term)
{
    /// <summary>The owner number of callers without a connection. Always admitted.</summary>
    public const long Nobody = 0;

    private const int CounterBits = 32;

    private readonly Dictionary<SessionId, long> _owners = [];
    private long _last = (long)term.Value << CounterBits;

    /// <summary>Assigns a session to a new connection and returns its owner number.</summary>
    public long Take(SessionId session) => Take(session, Zxid.Zero);

    /// <summary>Does the same with the zxid of the transaction that opens or moves the session, which becomes the number.</summary>
    public long Take(SessionId session, Zxid zxid) => _owners[session] = _last = Math.Max(_last + 1, zxid.Value);

    /// <summary>Returns whether this owner may still write. Records the number if it is the newest seen.</summary>
    public bool Admits(SessionId session, long owner)
    {
        if (owner == Nobody)
        {
            return true;
        }
        ref long known = ref CollectionsMarshal.GetValueRefOrAddDefault(_owners, session, out _);
        if (owner < known)
        {
            return false;
        }
        known = owner;
        return true;
    }

    /// <summary>Forgets a session that has ended.</summary>
    public void Forget(SessionId session) => _owners.Remove(session);
}
