using Xunit.v3;

namespace StreamCoord.Cluster.Tests.Running;

/// <summary>Marks tests that always use the same store. The soak runs the other cluster tests once on each store.</summary>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Method)]
internal sealed class StoreAttribute(StoreKind kind) : Attribute, ITraitAttribute
{
    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() => [new("Store", $"{kind}")];
}
