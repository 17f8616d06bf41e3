using Microsoft.Extensions.DependencyInjection;
using Orleans.Metadata;

namespace StreamCoord.Grains.Capabilities;

/// <summary>Puts the <see cref="CapabilitySet"/> into this silo's Orleans manifest, where other silos read it. One grain has it.</summary>
[AttributeUsage(AttributeTargets.Class)]
internal sealed class CapabilitiesAttribute : Attribute, IGrainPropertiesProviderAttribute
{
    public void Populate(IServiceProvider services, Type grainClass, GrainType grainType, Dictionary<string, string> properties)
    {
        // An app's silo can have this assembly without running a node.
        foreach (Capability capability in services.GetService<CapabilitySet>()?.All ?? [])
        {
            properties[capability.Name] = "true";
        }
    }
}
