using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using Orleans.Metadata;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Topics;

namespace StreamCoord.Grains.Capabilities;

/// <summary>
/// Decides whether a <see cref="Capability"/> may be used, and whether this silo may start. A feature first asks
/// <see cref="FindObstacle"/>, then calls <see cref="RecordAsync"/>, and only then stores anything. One per silo; thread-safe.
/// </summary>
/// <param name="own">What this silo can do.</param>
/// <param name="nodes">The live nodes.</param>
/// <param name="manifests">Says what their versions can do.</param>
/// <param name="store">Has the capabilities that each node recorded when it last ran.</param>
/// <param name="places">Resolved lazily, because it reads topics.</param>
internal sealed class CapabilityGate(
    CapabilitySet own,
    IClusterNodes nodes,
    IClusterManifestProvider manifests,
    CapabilityStore store,
    Lazy<TopicPlaces> places
)
{
    private readonly ConditionalWeakTable<GrainManifest, ImmutableHashSet<string>> _advertised = [];

    public CapabilitySet Own => own;

    /// <summary>Returns why one of these may not be used yet, or null. Reads only memory.</summary>
    public string? FindObstacle(params IEnumerable<CapabilityUse> uses) =>
        uses.Select(use => store.Current.FindObstacle(use, places.Value.RegisteredNodes, FindRunning))
            .FirstOrDefault(obstacle => obstacle is not null);

    /// <summary>True if the node runs, and lacks the capability.</summary>
    public bool IsOlder(NodeId node, Capability capability) => FindRunning(node)?.Contains(capability.Name) == false;

    /// <summary>Returns those of <see cref="Own"/> that a node has. Null if it is offline, or its manifest has not arrived.</summary>
    public ImmutableHashSet<string>? FindRunning(NodeId node) =>
        node == nodes.Self ? Read(manifests.LocalGrainManifest)
        : nodes.Find(node) is { } silo && manifests.Current.Silos.GetValueOrDefault(silo) is { } manifest ? Read(manifest)
        : null;

    /// <summary>Records that capabilities are in use, so that no silo without them starts.</summary>
    /// <exception cref="TreeRefusedException">The record could not be written, or an older silo has just started.</exception>
    public async Task RecordAsync(params IEnumerable<CapabilityUse> uses)
    {
        foreach (CapabilityUse use in uses)
        {
            while (store.Current is var records && !records.Covers(use.Capability))
            {
                // This silo may not have seen the older one join yet, but that has written its record before it serves.
                if (
                    records.FindObstacle(use, places.Value.RegisteredNodes.Where(records.Silos.ContainsKey), node => records.Silos[node]) is
                    { } obstacle
                )
                {
                    throw new TreeRefusedException(obstacle);
                }
                await store.TryRecordUseAsync(use.Capability, records);
            }
        }
    }

    /// <summary>Call it once this silo is a member and its tree is synced. The others then refuse every later use that it lacks.</summary>
    /// <exception cref="MissingCapabilityException">This silo lacks a capability that is in use.</exception>
    public async Task RequireAllInUseAsync()
    {
        await store.RefreshAsync();
        ImmutableHashSet<string> names = Read(manifests.LocalGrainManifest);
        while (true)
        {
            CapabilityRecords records = store.Current;
            if (records.FindRefusal(names) is { } refusal)
            {
                throw new MissingCapabilityException(refusal);
            }
            bool isRecorded = records.Silos.GetValueOrDefault(nodes.Self)?.SetEquals(names) ?? names.IsSupersetOf(records.Common);
            if (isRecorded || await store.TryRecordStartAsync(nodes.Self, names, records))
            {
                return;
            }
        }
    }

    private ImmutableHashSet<string> Read(GrainManifest manifest) =>
        _advertised.GetOrAdd(
            manifest,
            static (found, names) => names.Intersect(found.Grains.SelectMany(grain => grain.Value.Properties.Keys)),
            own.Names
        );
}

/// <summary>This silo's version is too old for the cluster's data, so it must not serve.</summary>
internal sealed class MissingCapabilityException(string message) : Exception(message);
