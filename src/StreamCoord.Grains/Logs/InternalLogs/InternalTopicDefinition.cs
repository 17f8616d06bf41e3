namespace StreamCoord.Grains.Topics;

/// <summary>An internal topic other than <c>__znodes</c>.</summary>
/// <param name="Name">Its name, for which <see cref="TopicName.IsInternal"/> is true.</param>
/// <param name="TopicId">The topic id, the same in every cluster.</param>
/// <param name="PartitionCount">The partition count in a new cluster.</param>
/// <param name="Configs">Its configuration.</param>
internal sealed record InternalTopicDefinition(
    string Name,
    TopicId TopicId,
    int PartitionCount,
    IReadOnlyDictionary<string, string> Configs
);
