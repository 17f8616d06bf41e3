using StreamCoord.Grains.Brokers;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Topics;

/// <summary>The topic grain's internal operations. The key is the topic name. Late and duplicate calls are harmless.</summary>
[Alias("StreamCoord.ITopicKeeperGrain")]
internal interface ITopicKeeperGrain : IGrainWithStringKey
{
    /// <summary>Applies the configuration that the given transaction wrote to the config znode, and notifies the partitions.</summary>
    [Alias("FollowConfig")]
    Task<TopicReply> FollowConfig(Zxid written);

    /// <summary>Runs a deletion requested through the tree. Removes the request if the topic does not exist.</summary>
    [Alias("FinishDeletion")]
    Task<TopicReply> FinishDeletion();

    /// <summary>Gives this name to the kept topic with that <see cref="DeletedTopic.Id"/>.</summary>
    [Alias("Undelete")]
    Task<TopicReply> Undelete(string id, Dictionary<string, string> overrides);

    /// <summary>
    /// Writes the state znode of one partition, of those that have none (<see cref="Publication.Missing"/>), or of all
    /// (<see cref="Publication.All"/>). Returns the topic, or <see cref="ErrorCode.UnknownTopicOrPartition"/>.
    /// </summary>
    [Alias("Publish")]
    Task<TopicReply> Publish(ControllerTerm term, int partition);
}
