using StreamCoord.Backups;
using StreamCoord.Grains.Topics;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Backups;

/// <summary>Keeps a restore from taking over a topic that exists, even one that a producer has created a moment ago. Pure.</summary>
internal sealed class RestoreTopicRule : ITopicRule
{
    public static string ExplainTaken(TopicDescription topic) =>
        RestoreMark.IdOf(topic.Configs) is null
            ? $"Topic '{topic.Name}' exists already, and a restore never overwrites a topic. Choose another name with --as."
            : $"Topic '{topic.Name}' is being restored from another backup or topic. "
                + "Finish that restore, delete the topic, or choose another name with --as.";

    public ValueTask<TopicReply?> CheckAsync(TopicChange change) =>
        new(
            change is TopicChange.Configure { Topic: { } topic } configure
            && RestoreMark.IdOf(configure.Wanted) is { } id
            && id != RestoreMark.IdOf(topic.Configs)
                ? TopicReply.Refused(ErrorCode.TopicAlreadyExists, ExplainTaken(topic))
                : null
        );

    // The mirrors' rule keeps clients from writing the mark.
    public ValueTask<StoredTopic> ProtectAsync(string name, StoredTopic stored) => new(stored);
}
