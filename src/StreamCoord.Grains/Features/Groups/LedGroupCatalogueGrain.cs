using Orleans.Concurrency;
using StreamCoord.Clocks;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Coordinators;
using StreamCoord.Groups;

namespace StreamCoord.Grains.Groups;

/// <summary>Lists the groups in the <c>__consumer_offsets</c> partitions that this silo leads. Stateless.</summary>
[Reentrant, NodePlacement, GrainType("led-group-catalogue")]
internal sealed class LedGroupCatalogueGrain(OffsetsPartitions partitions, TimeProvider time) : Grain, ILedGroupCatalogueGrain
{
    public async Task<ListGroupsReply> List()
    {
        List<GroupListing> groups = [];
        (IReadOnlyList<int> led, IReadOnlyList<CoordinatorPartition<OffsetsTerm>> used) = await partitions.FindLedAsync();
        try
        {
            foreach (CoordinatorPartition<OffsetsTerm> partition in used)
            {
                OffsetsTerm term = await partition.GetTermAsync();
                groups.AddRange(term.Groups.Select(group => group.Listing));
                groups.AddRange(term.Shares.Values.Select(group => group.List(time.Read().SteadyMs)));
            }
        }
        catch (CoordinatorUnavailableException exception)
        {
            return new ListGroupsReply(exception.Error, exception.Message, groups);
        }
        return new ListGroupsReply(ErrorCode.None, null, groups) { Partitions = led };
    }
}
