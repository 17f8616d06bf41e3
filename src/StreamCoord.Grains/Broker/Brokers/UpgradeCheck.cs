using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Topics;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Brokers;

/// <summary>
/// Says whether all silos have a capability. A stopped silo's version is unknown, so a capability's first use needs all silos running.
/// That is recorded in a znode, and later uses need only the running ones. Thread-safe.
/// </summary>
/// <param name="nodes">The live nodes.</param>
/// <param name="manifests">Says what their versions can do.</param>
/// <param name="tree">Holds the records.</param>
/// <param name="places">Resolved lazily, because it reads topics.</param>
internal sealed class UpgradeCheck(IClusterNodes nodes, IClusterManifestProvider manifests, ServiceTree tree, Lazy<TopicPlaces> places)
{
    /// <summary>The capability to write and serve Iceberg tables.</summary>
    public const string Tables = "streamcoord-tables";

    private const string Records = "/streamcoord/capabilities";

    /// <summary>Records the capabilities of a cluster that this version creates.</summary>
    public static MultiOperation RecordAll() => Record(KeyIndexRule.Capability, Tables);

    /// <summary>Returns why a setting that needs the capability cannot be used yet, or null.</summary>
    public async Task<string?> FindObstacleAsync(string capability, string setting)
    {
        if (nodes.Without(manifests, capability).ToArray() is [_, ..] older)
        {
            return $"A topic can set {setting} once all silos are upgraded, but broker {string.Join(", ", older)} runs an older version. "
                + "Finish the upgrade, and try again.";
        }
        if ((await tree.RequestAsync(ZNodeCaller.Service, new ExistsOperation($"{Records}/{capability}"))).IsOk)
        {
            return null;
        }
        if (places.Value.RegisteredNodes.Except(nodes.WithCapability(manifests, capability)).ToArray() is [_, ..] offline)
        {
            return $"A topic can set {setting} once all silos are known to be upgraded, but broker {string.Join(", ", offline)} is "
                + "offline. Start or remove it, and try again.";
        }
        // If this fails, the next use records it.
        await tree.RequestAsync(ZNodeCaller.Service, Record(capability));
        return null;
    }

    private static MultiOperation Record(params string[] capabilities) =>
        new([
            .. capabilities
                .Select(capability => $"{Records}/{capability}")
                .Prepend(Records)
                .Select(path => new CreateOperation(path, null, AclEntry.ReadOnly, MayExist: true)),
        ]);
}
