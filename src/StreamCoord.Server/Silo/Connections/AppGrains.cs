using System.Collections.Concurrent;
using Orleans.Metadata;
using StreamCoord.Security;

namespace StreamCoord.Silo.Connections;

/// <summary>Determines which grains apps may call. Thread-safe.</summary>
internal sealed class AppGrains(GrainInterfaceTypeResolver interfaces, GrainInterfaceTypeToGrainTypeResolver grains)
{
    // Orleans reads an interface's attributes again for each lookup.
    private readonly ConcurrentDictionary<Type, GrainInterfaceType> _types = new();

    /// <summary>
    /// Finds the permission that a method requires; null if only silos may call it. Also checks the grain type, because internal grains
    /// implement the public interfaces with different keys.
    /// </summary>
    public GrainRight? FindRight(Type grain, string method, GrainId target) =>
        GrainRights.Find(grain, method) is { } right
        && target.Type
            == grains.GetGrainType(_types.GetOrAdd(grain, static (type, resolver) => resolver.GetGrainInterfaceType(type), interfaces))
            ? right
            : null;
}
