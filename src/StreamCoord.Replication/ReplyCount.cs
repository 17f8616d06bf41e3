namespace StreamCoord.Replication;

/// <summary>
/// Counts what the followers in a set of replicas have replied. Part of a <see cref="LeaderReplica"/>. It runs for every reply, so it does
/// not allocate.
/// </summary>
internal readonly struct ReplyCount(ReplicaId self, Dictionary<NodeId, PeerProgress> peers)
{
    private static readonly Offset Unlimited = new(long.MaxValue);

    /// <summary>Returns a follower's progress; null if it has not replied in this term, or another data directory has.</summary>
    public PeerProgress? Find(ReplicaId member) =>
        peers.TryGetValue(member.Node, out PeerProgress? peer) && peer.Replica == member ? peer : null;

    /// <summary>Returns the highest offset that all followers but <paramref name="laggingMax"/> have acknowledged.</summary>
    public Offset FindAcknowledged(IReadOnlyList<ReplicaId> members, int laggingMax)
    {
        Offset lowest = Unlimited;
        for (int i = 0; i < members.Count; i++)
        {
            // The answer is the lowest offset above which too many are missing.
            if (
                members[i] != self
                && AcknowledgedBy(members[i]) is var offset
                && offset < lowest
                && CountBelow(members, offset + 1) > laggingMax
            )
            {
                lowest = offset;
            }
        }
        return lowest;
    }

    /// <summary>Returns the offset from which a follower may have records that the leader's log does not.</summary>
    /// <param name="members">The replicas.</param>
    /// <param name="committed">No replica of the set differs below this offset.</param>
    public Offset FindDivergence(IReadOnlyList<ReplicaId> members, Offset committed)
    {
        Offset lowest = Unlimited;
        for (int i = 0; i < members.Count; i++)
        {
            lowest = IsAligned(members[i]) ? lowest : Offset.Min(lowest, Offset.Max(AcknowledgedBy(members[i]), committed));
        }
        return lowest;
    }

    /// <summary>True if the replica's log is known to be a prefix of the leader's.</summary>
    public bool IsAligned(ReplicaId member) => member == self || peers.GetValueOrDefault(member.Node)?.Aligned == member;

    /// <summary>Counts the followers that have not acknowledged an offset.</summary>
    public int CountBelow(IReadOnlyList<ReplicaId> members, Offset offset)
    {
        int count = 0;
        for (int i = 0; i < members.Count; i++)
        {
            count += members[i] != self && AcknowledgedBy(members[i]) < offset ? 1 : 0;
        }
        return count;
    }

    /// <summary>Counts the followers that have replied to nothing that was sent after a time.</summary>
    public int CountSilent(IReadOnlyList<ReplicaId> members, long sinceMs)
    {
        int count = 0;
        for (int i = 0; i < members.Count; i++)
        {
            count += members[i] == self || Find(members[i])?.AnsweredSentMs > sinceMs ? 0 : 1;
        }
        return count;
    }

    public Offset AcknowledgedBy(ReplicaId member) => Find(member)?.AcknowledgedOffset ?? Offset.None;
}
