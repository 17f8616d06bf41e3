using StreamCoord.Groups;

namespace StreamCoord.Shares;

/// <summary>Lets this silo's gateways reach a share group's records on the partitions' leaders. Thread-safe.</summary>
internal interface ISharePartitions
{
    /// <summary>Returns a topic, or null if it does not exist or is internal.</summary>
    ValueTask<SharedTopic?> FindTopicAsync(string name);

    /// <summary>The settings of a group.</summary>
    ShareSettings SettingsOf(string groupId);

    /// <summary>Locks records, and returns the partitions that have some or an error. Cancelling only ends the wait.</summary>
    Task<IReadOnlyList<TakenRecords>> TakeAsync(
        string groupId,
        IReadOnlyList<SharePartitionId> partitions,
        TakeRequest request,
        CancellationToken cancellationToken
    );

    /// <summary>Applies all acknowledgements or none. They are durable on success.</summary>
    Task<GroupReply> AcknowledgeAsync(
        string groupId,
        SharePartitionId partition,
        string memberId,
        IReadOnlyList<Acknowledgement> acknowledgements
    );

    /// <summary>Releases the records that a member holds. Where that fails, their locks expire.</summary>
    Task ReleaseAsync(string groupId, IEnumerable<SharePartitionId> partitions, string memberId);
}
