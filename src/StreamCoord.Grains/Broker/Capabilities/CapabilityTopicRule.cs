using StreamCoord.Grains.Topics;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Capabilities;

/// <summary>Refuses a topic's new settings until all silos have the capabilities for them. Stateless.</summary>
internal sealed class CapabilityTopicRule(CapabilityGate gate) : ITopicRule
{
    public ValueTask<TopicReply?> CheckAsync(TopicChange change) =>
        new(
            change is TopicChange.Configure(var topic, var wanted, _, _) && FindObstacle(topic?.Configs, wanted) is { } obstacle
                ? TopicReply.Refused(ErrorCode.InvalidConfig, obstacle)
                : null
        );

    public ValueTask<StoredTopic> ProtectAsync(string name, StoredTopic stored) =>
        new(
            stored.Written.Configs is { } wanted && FindObstacle(stored.Configs, wanted) is { } obstacle
                ? stored.IgnoreWritten(obstacle)
                : stored
        );

    private string? FindObstacle(IReadOnlyDictionary<string, string>? present, IReadOnlyDictionary<string, string> wanted) =>
        gate.FindObstacle(gate.Own.OfTopic(wanted.Where(config => config.Value != present?.GetValueOrDefault(config.Key))));
}
