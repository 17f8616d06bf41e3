using StreamCoord.Grains.Cluster;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Topics;

/// <summary>
/// Keeps partitions from committing on a majority while the cluster has silos of an older version, which cannot read their leadership
/// rows. Thread-safe.
/// </summary>
/// <param name="nodes">The live nodes.</param>
/// <param name="manifests">Says what their versions can do.</param>
/// <param name="places">Resolved lazily, because it reads topics.</param>
internal sealed class CommitRuleCheck(IClusterNodes nodes, IClusterManifestProvider manifests, Lazy<TopicPlaces> places) : ITopicRule
{
    public const string Capability = "streamcoord-majority-commit";

    /// <summary>True while an older silo runs. Options and writes to config znodes cannot be refused, so they wait for this.</summary>
    public bool HasOlderSilos => nodes.Without(manifests, Capability).Any();

    /// <summary>Returns why the cluster's configs cannot be changed in this way now, or null.</summary>
    public string? FindObstacle(IReadOnlyDictionary<string, string> present, IReadOnlyDictionary<string, string> wanted)
    {
        if (!IsMajority(wanted) || IsMajority(present))
        {
            return null;
        }
        NodeId[] others = [.. places.Value.RegisteredNodes.Except(nodes.WithCapability(manifests, Capability))];
        return others.Length == 0
            ? null
            : $"{TopicConfigs.CommitRule}={CommitRules.Majority} needs all silos to be upgraded, but broker {string.Join(", ", others)} "
                + "runs an older version or is offline. Upgrade, start or remove it, and try again.";
    }

    public ValueTask<TopicReply?> CheckAsync(TopicChange change) =>
        new(
            change is TopicChange.Configure(var topic, var wanted, _, IsByMirror: false)
            && wanted.TryGetValue(TopicConfigs.CommitRule, out string? rule)
            && rule != topic?.Configs.GetValueOrDefault(TopicConfigs.CommitRule)
            && HasOlderSilos
                ? TopicReply.Refused(
                    ErrorCode.InvalidConfig,
                    $"A topic can set {TopicConfigs.CommitRule} once all silos are upgraded. Finish the upgrade, and try again."
                )
                : null
        );

    public ValueTask<StoredTopic> ProtectAsync(string name, StoredTopic stored) => new(stored);

    private static bool IsMajority(IReadOnlyDictionary<string, string> configs) =>
        configs.GetValueOrDefault(TopicConfigs.CommitRule) == CommitRules.Majority;
}
