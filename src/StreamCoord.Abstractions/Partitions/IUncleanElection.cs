namespace StreamCoord.Partitions;

/// <summary>Elects an out-of-sync replica, as a last resort when all in-sync replicas are lost. Thread-safe.</summary>
internal interface IUncleanElection
{
    /// <summary>Finds the live replica with the newest log and, if the data loss is accepted, makes it leader.</summary>
    /// <param name="topicId">The topic id.</param>
    /// <param name="partition">The partition's number.</param>
    /// <param name="acceptLoss">False for a dry run that reports what would be lost.</param>
    Task<UncleanElectionReply> ElectAsync(TopicId topicId, int partition, bool acceptLoss);

    /// <summary>Does the same for every partition that needs it, including internal ones. An unknown topic is named by its id.</summary>
    Task<IReadOnlyList<(TopicPartition Partition, UncleanElectionReply Reply)>> ElectAllAsync(bool acceptLoss) =>
        throw new NotSupportedException();
}

/// <summary>The result of an unclean election or its dry run.</summary>
/// <param name="Error">
/// <see cref="ErrorCode.None"/>; <see cref="ErrorCode.ElectionNotNeeded"/> when an in-sync replica is running.
/// </param>
/// <param name="Message">Describes the new leader, its log end offset and the data loss.</param>
/// <param name="Leader">The replica's node; null when there is none.</param>
/// <param name="EndOffset">The replica's log end offset.</param>
internal sealed record UncleanElectionReply(ErrorCode Error, string Message, NodeId? Leader, Offset EndOffset);
