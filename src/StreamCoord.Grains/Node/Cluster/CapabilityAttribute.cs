using Orleans.Metadata;

namespace StreamCoord.Grains.Cluster;

/// <summary>Tells the other silos of a capability that brings no grain type of its own. Put it on any grain class.</summary>
[AttributeUsage(AttributeTargets.Class, AllowMultiple = true)]
internal sealed class CapabilityAttribute(string name) : Attribute, IGrainPropertiesProviderAttribute
{
    public string Name => name;

    public void Populate(IServiceProvider services, Type grainClass, GrainType grainType, Dictionary<string, string> properties) =>
        properties[name] = "true";
}
