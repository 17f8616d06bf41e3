using StreamCoord.Grains.Capabilities;
using StreamCoord.Grains.Coordinators;
using StreamCoord.Groups;

namespace StreamCoord.Grains.Groups;

/// <summary>Lists the capabilities that groups with members use, and those that the settings of any group need.</summary>
internal sealed class GroupCapabilities(CapabilitySet own, GroupConfigStore configs, IGrainFactory grains) : ICapabilityUser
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
            .. configs.Configured.SelectMany(groupId => own.OfGroup(configs.Find(groupId).Basis)).Select(use => use.Capability),
            .. own.All.Where(capability => listed.Groups.Any(group => group.Type == capability.UsedBy && group.State != GroupState.Empty)),
        ];
    }
}
