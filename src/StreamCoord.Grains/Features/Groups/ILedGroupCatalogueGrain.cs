using StreamCoord.Grains.Cluster;
using StreamCoord.Groups;

namespace StreamCoord.Grains.Groups;

/// <summary>The groups that one node coordinates. Key: <see cref="NodeKey"/> of the node.</summary>
[Alias("StreamCoord.ILedGroupCatalogueGrain")]
internal interface ILedGroupCatalogueGrain : IGrainWithStringKey
{
    /// <summary>Lists the groups and their states.</summary>
    [Alias("List")]
    Task<ListGroupsReply> List();

    /// <summary>Lists the committed offsets of those groups in a topic.</summary>
    [Alias("ListOffsets")]
    Task<NodeOffsets> ListOffsets(string topic, TopicId topicId);
}
