using StreamCoord.Grains.Brokers;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Topics;

/// <summary>Allows a key index only once all silos are upgraded, because an older leader would ignore conditions. Thread-safe.</summary>
internal sealed class KeyIndexRule(UpgradeCheck upgrade) : ITopicRule
{
    public const string Capability = "streamcoord-key-index";

    public async ValueTask<TopicReply?> CheckAsync(TopicChange change) =>
        change is TopicChange.Configure(var topic, var wanted, _, _) && await FindObstacleAsync(topic?.Configs, wanted) is { } obstacle
            ? TopicReply.Refused(ErrorCode.InvalidConfig, obstacle)
            : null;

    public async ValueTask<StoredTopic> ProtectAsync(string name, StoredTopic stored) =>
        stored.Written.Configs is { } wanted && await FindObstacleAsync(stored.Configs, wanted) is { } obstacle
            ? stored.IgnoreWritten(obstacle)
            : stored;

    private async ValueTask<string?> FindObstacleAsync(
        IReadOnlyDictionary<string, string>? present,
        IReadOnlyDictionary<string, string> wanted
    ) =>
        wanted.TryGetValue(TopicConfigs.KeyIndex, out string? value) && value != present?.GetValueOrDefault(TopicConfigs.KeyIndex)
            ? await upgrade.FindObstacleAsync(Capability, TopicConfigs.KeyIndex)
            : null;
}
