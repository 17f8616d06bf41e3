namespace StreamCoord.Grains.Placement;

/// <summary>What <see cref="BalancePlanner"/> may do with a node.</summary>
internal enum NodeState
{
    /// <summary>It gives and takes replicas.</summary>
    Active,

    /// <summary>It is down, and may return soon. It keeps its replicas.</summary>
    Away,

    /// <summary>An operator works on it. It keeps its replicas, however long it is down.</summary>
    Maintenance,

    /// <summary>An operator has drained it. Its replicas move to other nodes.</summary>
    Drained,

    /// <summary>It has been down too long. Its replicas are rebuilt on other nodes.</summary>
    Lost,
}

/// <summary>How a partition counts when nodes are compared.</summary>
internal enum PartitionKind
{
    /// <summary>A partition of a client's topic.</summary>
    Client,

    /// <summary>Counted separately. Otherwise these many small partitions would be a new node's whole share.</summary>
    Internal,

    /// <summary>The replicas of the znode tree that may lead. Every node has a copy, so it does not count.</summary>
    Tree,
}

/// <summary>The input of <see cref="BalancePlanner"/>. Every replica's node is listed. Immutable.</summary>
internal sealed record ClusterLoad(IReadOnlyList<NodeLoad> Nodes, IReadOnlyList<PartitionLoad> Partitions);

/// <summary>A node. Its rack and disk are unknown while it is down. Immutable.</summary>
internal sealed record NodeLoad(NodeId Id, NodeState State, string? Rack = null, long DiskUsedBytes = 0, long DiskTotalBytes = 0);

/// <summary>A partition, with its replicas after any running reassignment, preferred leader first. Immutable.</summary>
internal sealed record PartitionLoad(TopicId TopicId, int Partition, IReadOnlyList<NodeId> Replicas)
{
    public PartitionKind Kind { get; init; }

    /// <summary>The fewest replicas that it should have; 0 if it keeps the number that it has.</summary>
    public int ReplicasMin { get; init; }

    public long SizeBytes { get; init; }

    public Traffic Traffic { get; init; }

    /// <summary>True if it moves only off lost and drained nodes, because a user assigned it or it is not fully in sync.</summary>
    public bool IsFixed { get; init; }

    /// <summary>False if no replica with all its records is running, so that it cannot be copied.</summary>
    public bool IsOnline { get; init; } = true;

    /// <summary>The racks in which its leader should be; empty for any.</summary>
    public IReadOnlyList<string> LeaderRacks { get; init; } = [];
}

/// <summary>The bytes per second that clients write to and read from a partition.</summary>
internal readonly record struct Traffic(double In, double Out);
