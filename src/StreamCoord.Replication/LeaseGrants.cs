namespace StreamCoord.Replication;

/// <summary>The shared leases that one node has granted, at most one to each leader. No I/O; thread-safe.</summary>
/// <param name="options">Supplies the lease period.</param>
public sealed class LeaseGrants(ReplicationOptions options)
{
    // Guards both fields.
    private readonly Lock _lock = new();
    private readonly Dictionary<ReplicaId, LeaseGrant> _grants = [];

    // True if an ended grant was replaced since the last RemoveEnded.
    private bool _wasReplaced;

    /// <summary>Handles a leader's renewal. Returns false if the grant has ended or is unknown.</summary>
    public bool TryRenew(Guid id, long nowMs)
    {
        lock (_lock)
        {
            return _grants.Values.FirstOrDefault(grant => grant.Id == id)?.TryRenew(nowMs) == true;
        }
    }

    /// <summary>Ends the grants that are no longer renewed. Returns true if any has ended since the last call, for any reason.</summary>
    public bool RemoveEnded(long nowMs)
    {
        lock (_lock)
        {
            (bool hasEnded, _wasReplaced) = (_wasReplaced, false);
            foreach ((ReplicaId leader, LeaseGrant grant) in _grants)
            {
                if (grant.IsEnded || (grant.IsActive && nowMs >= grant.RenewedMs + options.LeaseMs))
                {
                    grant.End();
                    hasEnded |= _grants.Remove(leader);
                }
            }
            return hasEnded;
        }
    }

    /// <summary>Returns the current grant to a leader, or a new one.</summary>
    internal LeaseGrant To(ReplicaId leader)
    {
        lock (_lock)
        {
            if (_grants.TryGetValue(leader, out LeaseGrant? grant) && !grant.IsEnded)
            {
                return grant;
            }
            _wasReplaced |= grant is not null;
            return _grants[leader] = new LeaseGrant();
        }
    }
}
