namespace StreamCoord.Partitions;

/// <summary>The progress of the followers of partitions that this silo leads. Thread-safe.</summary>
internal interface ICopyProgress
{
    /// <summary>The responsive in-sync followers and their known end offsets. Empty if this silo is not the leader.</summary>
    IReadOnlyList<CopyEnd> FindInSync(TopicPartition partition);

    /// <summary>
    /// Records that consumers are being redirected to a follower, so that it receives high watermark updates immediately.
    /// </summary>
    void SendReaders(TopicPartition partition, NodeId node);
}

/// <summary>A replica's progress.</summary>
/// <param name="Node">The replica's node.</param>
/// <param name="End">The replica has all records below this offset.</param>
internal readonly record struct CopyEnd(NodeId Node, Offset End);
