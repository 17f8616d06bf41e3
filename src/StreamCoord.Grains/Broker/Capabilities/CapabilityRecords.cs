using System.Collections.Immutable;

namespace StreamCoord.Grains.Capabilities;

/// <summary>What the tree says about capabilities, and what follows from it. Pure; immutable.</summary>
internal sealed record CapabilityRecords
{
    /// <summary>The capabilities that all silos had at one time, such as those of the version that created the cluster.</summary>
    public ImmutableHashSet<string> Common { get; init; } = [];

    /// <summary>What each silo had when it last ran.</summary>
    public ImmutableDictionary<NodeId, ImmutableHashSet<string>> Silos { get; init; } = [];

    /// <summary>The capabilities in use, each with its <see cref="Capability.Remedy"/>.</summary>
    public ImmutableDictionary<string, string> InUse { get; init; } = [];

    /// <summary>The uses whose records are about to be deleted, with their versions. A new use must renew its record.</summary>
    public ImmutableDictionary<string, int> Ending { get; init; } = [];

    /// <summary>Rises when a use begins, and when a silo starts with other capabilities.</summary>
    public int Version { get; init; }

    /// <summary>Returns true if a new use needs no write.</summary>
    public bool Covers(Capability capability) => InUse.ContainsKey(capability.Name) && !Ending.ContainsKey(capability.Name);

    /// <summary>Returns why something may not be used yet, or null.</summary>
    /// <param name="use">What is to be used.</param>
    /// <param name="nodes">All silos that have not been removed.</param>
    /// <param name="findRunning">Returns the capabilities of a running silo, and null for any other.</param>
    public string? FindObstacle(CapabilityUse use, IEnumerable<NodeId> nodes, Func<NodeId, ImmutableHashSet<string>?> findRunning)
    {
        string name = use.Capability.Name;
        foreach (NodeId node in nodes)
        {
            ImmutableHashSet<string>? running = findRunning(node);
            if (running?.Contains(name) == false)
            {
                return $"{use.What} needs all silos to be upgraded, but broker {node} runs an older version. "
                    + "Finish the upgrade, and try again.";
            }
            // Once it is in use, another use makes nothing worse for a silo that is down.
            if (running is null && !InUse.ContainsKey(name) && !Silos.GetValueOrDefault(node, Common).Contains(name))
            {
                return $"{use.What} needs all silos to be upgraded, but broker {node} is offline and may have an older version. "
                    + "Finish the upgrade or remove that broker, and try again.";
            }
        }
        return null;
    }

    /// <summary>Returns why a silo with these capabilities must not start, or null.</summary>
    public string? FindRefusal(ImmutableHashSet<string> own) =>
        InUse.RemoveRange(own).OrderBy(use => use.Key, StringComparer.Ordinal).ToArray() is [_, ..] lacking
            ? $"This version of StreamCoord lacks capabilities that the cluster uses: {string.Join(", ", lacking.Select(use => use.Key))}. "
                + "Start the newer version. To go back, end their use there, and wait a minute: "
                + string.Join(' ', lacking.Select(use => use.Value))
            : null;
}
