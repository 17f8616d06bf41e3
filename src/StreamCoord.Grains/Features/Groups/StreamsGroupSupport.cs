using StreamCoord.Grains.Cluster;
using StreamCoord.Groups;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Groups;

/// <summary>
/// Refuses streams groups and their configurations while an older silo runs. It could become a group's coordinator and not serve it, and it
/// would ignore the group's whole configuration. Thread-safe.
/// </summary>
internal sealed class StreamsGroupSupport(IClusterNodes nodes, IClusterManifestProvider manifests) : IGroupConfigRule
{
    public const string Capability = "streams-groups";

    public IEnumerable<NodeId> OlderNodes => nodes.Without(manifests, Capability);

    /// <summary>Returns why something cannot be used yet, or null.</summary>
    public string? Check(string what) =>
        OlderNodes.ToArray() is [_, ..] older
            ? $"{what} needs all silos to be upgraded, but node {string.Join(", ", older)} is not. Finish the upgrade, and try again."
            : null;

    public Task<string?> CheckAsync(string groupId, IReadOnlyList<ConfigChange> changes, IReadOnlyDictionary<string, string> changed) =>
        Task.FromResult(changes.FirstOrDefault(IsNew) is { } change ? Check(change.Name) : null);

    private static bool IsNew(ConfigChange change) =>
        change.Value is not null && change.Name.StartsWith(StreamsGroupConfigs.Prefix, StringComparison.Ordinal);
}
