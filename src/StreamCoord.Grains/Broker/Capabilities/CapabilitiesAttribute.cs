using Orleans.Metadata;

namespace StreamCoord.Grains.Capabilities;

/// <summary>Puts <see cref="Capability.All"/> into this silo's Orleans manifest, where the other silos read it. One grain has it.</summary>
[AttributeUsage(AttributeTargets.Class)]
internal sealed class CapabilitiesAttribute : Attribute, IGrainPropertiesProviderAttribute
{
    public void Populate(IServiceProvider services, Type grainClass, GrainType grainType, Dictionary<string, string> properties)
    {
        foreach (Capability capability in Capability.All)
        {
            properties[capability.Name] = "true";
        }
    }
}
