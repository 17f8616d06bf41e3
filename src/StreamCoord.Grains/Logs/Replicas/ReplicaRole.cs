namespace StreamCoord.Grains.Replicas;

/// <summary>What a replica does for its partition. Only <see cref="ReplicaState"/> changes it, and lists the transitions.</summary>
internal enum ReplicaRole
{
    /// <summary>It applies a leader's pushes, or waits for a leader.</summary>
    Following,

    /// <summary>It leads, and commits what the other replicas have confirmed.</summary>
    Leading,

    /// <summary>It leads, and no other replica exists or could lead. Reads and appends need no lock, no lease and no push.</summary>
    LeadingAlone,

    /// <summary>The topic was deleted, or the replica was reassigned to another node.</summary>
    Removed,
}
