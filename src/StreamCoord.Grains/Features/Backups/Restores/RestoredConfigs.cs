using StreamCoord.Grains.Mirrors;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Backups;

/// <summary>
/// Decides the configs of a restored topic. Its records are old, so the original's cleanup, or this cluster's default one, could delete
/// them before anyone has read them. Pure.
/// </summary>
internal static class RestoredConfigs
{
    /// <summary>Returns the original's configs that a mirror would copy too, but with retention and compaction turned off.</summary>
    public static Dictionary<string, string> Of(IReadOnlyDictionary<string, string> original) =>
        CopiedConfigs
            .KeepEverything.UnionBy(original.Where(config => CopiedConfigs.Names.Contains(config.Key)), config => config.Key)
            .ToDictionary();

    /// <summary>Returns the changes that give the restored topic the original's configs, by name. A null value removes one.</summary>
    public static IEnumerable<ConfigChange> ChangesBackTo(IReadOnlyDictionary<string, string> original)
    {
        Dictionary<string, string> restored = Of(original);
        return from name in original.Keys.Union(restored.Keys).Order(StringComparer.Ordinal)
            where name != TopicConfigs.Mirror && original.GetValueOrDefault(name) != restored.GetValueOrDefault(name)
            select new ConfigChange(name, original.GetValueOrDefault(name));
    }
}
