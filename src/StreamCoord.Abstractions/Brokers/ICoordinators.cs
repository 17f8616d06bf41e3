namespace StreamCoord.Brokers;

/// <summary>
/// This silo's view of which node coordinates a group or transactional id. Other nodes forward requests to that node. Thread-safe.
/// </summary>
internal interface ICoordinators
{
    /// <summary>The leader of the coordinator's partition, which may be down.</summary>
    /// <param name="topicName">A topic of <see cref="Groups.CoordinatorTopics"/>.</param>
    /// <param name="id">A group id or a transactional id.</param>
    NodeId Find(string topicName, string id);
}
