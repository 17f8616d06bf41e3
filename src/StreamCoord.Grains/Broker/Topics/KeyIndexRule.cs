using StreamCoord.Grains.Cluster;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Topics;

/// <summary>Allows a key index only once all silos are upgraded, because an older leader would ignore conditions. Thread-safe.</summary>
/// <param name="nodes">The live nodes.</param>
/// <param name="manifests">Says what their versions can do.</param>
internal sealed class KeyIndexRule(IClusterNodes nodes, IClusterManifestProvider manifests) : ITopicRule
{
    public const string Capability = "streamcoord-key-index";

    private NodeId[] OlderNodes => [.. nodes.Without(manifests, Capability)];

    public ValueTask<TopicReply?> CheckAsync(TopicChange change) =>
        new(
            change is TopicChange.Configure(var topic, var wanted, _, _) && IsNew(topic?.Configs, wanted) && OlderNodes is [_, ..] older
                ? TopicReply.Refused(ErrorCode.InvalidConfig, Describe(older))
                : null
        );

    public ValueTask<StoredTopic> ProtectAsync(string name, StoredTopic stored) =>
        new(
            stored.Written.Configs is { } wanted && IsNew(stored.Configs, wanted) && OlderNodes is [_, ..] older
                ? stored.IgnoreWritten(Describe(older))
                : stored
        );

    private static bool IsNew(IReadOnlyDictionary<string, string>? present, IReadOnlyDictionary<string, string> wanted) =>
        wanted.TryGetValue(TopicConfigs.KeyIndex, out string? value) && value != present?.GetValueOrDefault(TopicConfigs.KeyIndex);

    private static string Describe(NodeId[] older) =>
        $"A topic can set {TopicConfigs.KeyIndex} once all silos are upgraded, but broker {string.Join(", ", older)} runs an older "
        + "version. Finish the upgrade, and try again.";
}
