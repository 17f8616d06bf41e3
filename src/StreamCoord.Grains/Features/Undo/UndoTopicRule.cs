using StreamCoord.Grains.Topics;
using StreamCoord.Topics;
using StreamCoord.Undo;

namespace StreamCoord.Grains.Undo;

/// <summary>Refuses a deletion that could not be undone although the settings ask for that. Stateless and thread-safe.</summary>
internal sealed class UndoTopicRule(IUndoPeriod period) : ITopicRule
{
    public async ValueTask<TopicReply?> CheckAsync(TopicChange change) =>
        change is TopicChange.Delete { Topic: var topic } && await period.FindObstacleAsync(topic.TopicId, topic.Configs) is { } obstacle
            ? TopicReply.Refused(
                ErrorCode.PolicyViolation,
                $"Topic '{topic.Name}' was not deleted: that could not be undone, because {obstacle}. To delete it permanently, first run "
                    + $"'streamcoord topics alter {topic.Name} --config {TopicConfigs.UndoMs}=0'."
            )
            : null;

    public async ValueTask<StoredTopic> ProtectAsync(string name, StoredTopic stored) =>
        stored with
        {
            IsBeingDeleted = stored.IsBeingDeleted && await period.FindObstacleAsync(stored.TopicId, stored.Configs) is null,
        };
}
