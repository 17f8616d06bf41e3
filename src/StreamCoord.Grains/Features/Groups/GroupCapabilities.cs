using StreamCoord.Grains.Capabilities;
using StreamCoord.Grains.Coordinators;
using StreamCoord.Groups;

namespace StreamCoord.Grains.Groups;

/// <summary>Lists the capabilities that groups with members use, and those that the settings of any group need.</summary>
internal sealed class GroupCapabilities(GroupConfigStore configs, IGrainFactory grains) : ICapabilityUser
{
    public async Task<IEnumerable<Capability>> ListUsedAsync()
    {
        await configs.EnsureLoadedAsync();
        ListGroupsReply listed = await grains.GetGrain<IGroupCatalogueGrain>(0).List();
        if (listed.Error != ErrorCode.None)
        {
            throw new CoordinatorUnavailableException(listed.Error, listed.Message ?? listed.Error.WireName());
        }
        return
        [
            .. configs.Configured.SelectMany(groupId => Capability.OfGroup(configs.Find(groupId).Basis)).Select(use => use.Capability),
            .. from listing in listed.Groups
            where listing is { State: not GroupState.Empty, Type: GroupType.Streams or GroupType.Share }
            select listing.Type == GroupType.Streams ? Capability.StreamsGroups : Capability.JobHandling,
        ];
    }
}
