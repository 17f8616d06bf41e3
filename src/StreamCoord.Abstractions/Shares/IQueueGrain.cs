using StreamCoord.Groups;

namespace StreamCoord.Shares;

/// <summary>Takes and answers the records of a share group, on any silo. Key: the group id.</summary>
[Alias("StreamCoord.IQueueGrain")]
internal interface IQueueGrain : IGrainWithStringKey
{
    /// <summary>
    /// Locks records of any partitions, waiting up to 20 seconds for some. It ends the wait of the member's earlier call.
    /// </summary>
    [Alias("Take")]
    Task<TakeReply> Take(string topic, TakeRequest request);

    /// <summary>Applies all acknowledgements or none. They are durable on success.</summary>
    [Alias("Acknowledge")]
    Task<GroupReply> Acknowledge(TopicPartition partition, string memberId, IReadOnlyList<Acknowledgement> acknowledgements);

    /// <summary>Ends a member's waiting <see cref="Take"/>, and releases the records that it holds.</summary>
    [Alias("Release")]
    Task<GroupReply> Release(string topic, string memberId);
}
