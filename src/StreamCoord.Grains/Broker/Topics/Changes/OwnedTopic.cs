using StreamCoord.Topics;

namespace StreamCoord.Grains.Topics;

/// <summary>
/// What one activation of <see cref="TopicGrain"/> knows of its topic. The grain passes it to its parts, which have no state of their own.
/// Used only in the grain's turns. These interleave, so another call may have changed it after any <c>await</c>.
/// </summary>
/// <param name="name">The topic's name.</param>
/// <param name="settleLater">Makes the grain retry <see cref="TopicLoader.SettleAsync"/>.</param>
internal sealed class OwnedTopic(string name, Action settleLater)
{
    public string Name => name;

    /// <summary>The topic as stored in the tree, or null.</summary>
    public StoredTopic? Stored { get; set; }

    /// <summary>The topic, or null when there is none or its creation or deletion is not finished.</summary>
    public TopicDescription? Topic { get; set; }

    /// <summary>The zxid of the last config change sent to the partitions. They also read the config on activation.</summary>
    public Zxid ToldConfig { get; set; }

    /// <summary>The zxid of the last invalid configuration that was logged.</summary>
    public Zxid ReportedConfig { get; set; }

    /// <summary>The leadership change count that <see cref="Topic"/> reflects.</summary>
    public long SeenChanges { get; set; }

    public bool IsBeingDeleted => Stored is { IsBeingDeleted: true };

    public void SettleLater() => settleLater();

    public TopicReply Unknown() => TopicReply.Refused(ErrorCode.UnknownTopicOrPartition, $"There is no topic '{Name}'.");

    public TopicReply Collides(string taken)
    {
        return taken == Name
            ? TopicReply.Refused(ErrorCode.TopicAlreadyExists, $"Topic '{Name}' exists already.")
            : TopicReply.Refused(
                ErrorCode.InvalidTopicException,
                $"'{Name}' collides with the topic '{taken}': '.' and '_' are equivalent in metric names. Choose another name."
            );
    }

    /// <summary>Builds the description for a validate-only request.</summary>
    public TopicDescription Imagine(
        TopicId topicId,
        IReadOnlyList<IReadOnlyList<NodeId>> assignment,
        IReadOnlyDictionary<string, string> configs
    )
    {
        PartitionAssignment[] assignments =
        [
            .. assignment.Select((assigned, i) => new PartitionAssignment(i, assigned[0], assigned, assigned)),
        ];
        return new TopicDescription(Name, topicId, assignments, (short)assignment[0].Count, configs);
    }
}
