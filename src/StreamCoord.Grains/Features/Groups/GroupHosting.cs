using StreamCoord.Grains.Startup;
using StreamCoord.Groups;

namespace StreamCoord.Grains.Groups;

/// <summary>Adds consumer groups to a silo.</summary>
internal static class GroupHosting
{
    /// <summary>The topic id of <c>__consumer_offsets</c> in every cluster.</summary>
    public static readonly TopicId ConsumerOffsetsId = new(new Guid("6f666673-6574-4000-8000-000000000001"));

    /// <summary>
    /// Registers the group services and the offsets topic. Requires topics, partitions and the grain placement registered with the tree.
    /// </summary>
    public static ISiloBuilder AddGroups(this ISiloBuilder silo, GroupOptions options)
    {
        new GroupsFeature().AddServices(silo.Services, new BrokerSetup(options));
        return silo;
    }
}
