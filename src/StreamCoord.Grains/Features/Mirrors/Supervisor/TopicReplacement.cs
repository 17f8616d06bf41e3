using StreamCoord.Grains.Topics;
using StreamCoord.Mirrors;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Mirrors;

/// <summary>
/// Lets a truncated copy begin at offset 0 again. A log's start never goes back, so the topic is deleted and created again, which loses
/// nothing if it is empty. The decision is stored first, so the work continues after a crash. Requires the mirror's turn.
/// </summary>
internal sealed class TopicReplacement(MirrorStore store, IGrainFactory grains)
{
    /// <summary>The problem of a topic that cannot be replaced. Stored, and compared.</summary>
    public const string Impossible = "The source has earlier offsets than a partition here, whose start cannot go back.";

    /// <summary>Returns the new topic. It is still truncating, in case a client wrote to it before it became read-only.</summary>
    public async Task<MirroredTopic> RunAsync(MirroredTopic topic)
    {
        ITopicGrain grain = grains.GetGrain<ITopicGrain>(topic.Name);
        TopicReply local = await grain.Describe();
        if (local.Topic is { } old && old.TopicId.Value == topic.TopicId)
        {
            topic = await DeleteAsync(topic, old);
        }
        if (topic.Replaced is not { } replaced)
        {
            return topic;
        }
        Dictionary<string, string> configs = replaced.Configs.Where(config => config.Key != TopicConfigs.Mirror).ToDictionary();
        // A single replica is not passed on as a choice, or the topic would not grow with the cluster.
        short? factor = replaced.ReplicationFactor > 1 ? replaced.ReplicationFactor : null;
        local = await grain.Create(new(topic.Partitions, factor, configs, ValidateOnly: false));
        TopicDescription created = Require(local.Error == ErrorCode.TopicAlreadyExists ? await grain.Describe() : local);
        if (MirrorTopicRule.MirrorOf(created.Configs) is { } other && other != store.Name)
        {
            throw new MirrorException(ErrorCode.PolicyViolation, $"It belongs to the mirror '{other}'. Exclude it from that one.");
        }
        ConfigChange[] changes = [.. replaced.Configs.Select(config => new ConfigChange(config.Key, config.Value))];
        created = Require(await grains.EnsureTopicAsync(topic.Name, created.TopicId, topic.Partitions, changes));
        return topic.Warn("It was created again to begin where the source does. Groups that ran here have lost their offsets in it.") with
        {
            TopicId = created.TopicId.Value,
            Replaced = null,
        };
    }

    private static TopicDescription Require(TopicReply reply)
    {
        MirrorException.ThrowIfFailed(reply.Error, reply.Message);
        return reply.Topic!;
    }

    private async Task<MirroredTopic> DeleteAsync(MirroredTopic topic, TopicDescription old)
    {
        if (Protection.IsOn(old.Configs))
        {
            throw new MirrorException(ErrorCode.PolicyViolation, Protection.Refuse(topic.Name, "let the resync create it again"));
        }
        if (topic.Replaced is null)
        {
            await store.SaveAsync(topic = topic with { Replaced = new(old.ReplicationFactor, old.Configs) });
        }
        if (old.Configs.GetValueOrDefault(TopicConfigs.UndoMs) != "0")
        {
            Require(await grains.EnsureTopicAsync(topic.Name, old.TopicId, topic.Partitions, new ConfigChange(TopicConfigs.UndoMs, "0")));
        }
        TopicReply deleted = await new TopicHandle(grains, old).DeleteAsync();
        MirrorException.ThrowIfFailed(deleted.Error, deleted.Message);
        return topic;
    }
}
