namespace StreamCoord.Grains.Placement;

/// <summary>Why a partition moves, in order of priority.</summary>
internal enum BalanceGoal
{
    /// <summary>A replica's silo has been away too long.</summary>
    Replication,

    /// <summary>A replica is on a drained silo.</summary>
    Drain,

    /// <summary>An internal topic, or one with the default replication factor, has fewer replicas than it should.</summary>
    Factor,

    /// <summary>Replicas share a rack.</summary>
    Racks,

    /// <summary>The leader is outside the racks that its topic prefers.</summary>
    LeaderRacks,

    /// <summary>A disk is too full.</summary>
    Disk,

    /// <summary>Silos have uneven numbers of replicas.</summary>
    Replicas,

    /// <summary>Silos lead uneven numbers of partitions.</summary>
    Leaders,

    /// <summary>Silos receive and send uneven numbers of bytes.</summary>
    Traffic,
}
