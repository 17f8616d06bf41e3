using System.Collections.Immutable;

namespace StreamCoord.Grains.Capabilities;

/// <summary>The capabilities that a silo has. Immutable.</summary>
internal sealed class CapabilitySet(IReadOnlyList<Capability> all)
{
    public IReadOnlyList<Capability> All { get; } = all;

    public ImmutableHashSet<string> Names { get; } = [.. all.Select(capability => capability.Name)];

    /// <summary>Lists the settings of a topic that need a capability.</summary>
    public IEnumerable<CapabilityUse> OfTopic(IEnumerable<KeyValuePair<string, string>> configs) =>
        from config in configs
        from capability in All
        where capability.TopicSettings.Contains(config.Key)
        select capability.For($"{config.Key}={config.Value}");

    /// <summary>Lists the settings of a group that need a capability.</summary>
    public IEnumerable<CapabilityUse> OfGroup(IEnumerable<KeyValuePair<string, string>> configs) =>
        from config in configs
        from capability in All
        where capability.IsGroupSetting(config.Key, config.Value)
        select capability.For($"{config.Key}={config.Value}");
}
