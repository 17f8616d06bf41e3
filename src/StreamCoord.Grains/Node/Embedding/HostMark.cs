using Orleans.Metadata;

namespace StreamCoord.Grains.Embedding;

/// <summary>Marks the manifest of a silo that can run a node. The app's other silos have no <see cref="INodeClaimService"/>.</summary>
internal sealed class HostMark : IGrainPropertiesProvider
{
    private const string Key = "streamcoord-host";

    public static bool IsIn(GrainManifest silo) => silo.Grains.Values.Any(grain => grain.Properties.ContainsKey(Key));

    /// <inheritdoc/>
    public void Populate(Type grainClass, GrainType grainType, Dictionary<string, string> properties)
    {
        if (GrainNames.Original(grainClass) == "znodetree")
        {
            properties[Key] = "true";
        }
    }
}
