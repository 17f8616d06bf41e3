using Orleans.Concurrency;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Coordinators;
using StreamCoord.Groups;

namespace StreamCoord.Grains.Groups;

/// <summary>Lists groups by querying every live node. Stateless.</summary>
[Reentrant, SiloLocalPlacement, GrainType("groupcatalogue")]
internal sealed class GroupCatalogueGrain(
    IClusterNodes nodes,
    ClusterIdentity identity,
    CoordinatorCoverage coverage,
    GroupConfigStore configs
) : Grain, IGroupCatalogueGrain
{
    public Task<IReadOnlyList<string>> ListConfigured() => configs.ListAsync();

    public async Task<ListGroupsReply> ListOwn()
    {
        // Checked first, because a partition that this silo takes over meanwhile may be missing from its list.
        string? gap = coverage.FindOrphans(CoordinatorTopics.ConsumerOffsets);
        ListGroupsReply own = await ListAsync(identity.NodeId);
        return gap is null ? own : own with { Error = ErrorCode.CoordinatorLoadInProgress, Message = gap };
    }

    public async Task<ListGroupsReply> List()
    {
        NodeId[] asked = [.. nodes.Alive.Select(replica => replica.Node).Append(identity.NodeId).Distinct()];
        ListGroupsReply[] replies = await Task.WhenAll(asked.Select(ListAsync));
        string? gap = coverage.FindGap(
            CoordinatorTopics.ConsumerOffsets,
            replies.Where(reply => reply.Error == ErrorCode.None).SelectMany(reply => reply.Partitions ?? [])
        );
        ListGroupsReply? failed = replies.FirstOrDefault(reply => reply.Error != ErrorCode.None);
        // During a leader change, two nodes may report the same group.
        return new ListGroupsReply(
            failed?.Error ?? (gap is null ? ErrorCode.None : ErrorCode.CoordinatorNotAvailable),
            failed?.Message ?? gap,
            [.. replies.SelectMany(reply => reply.Groups).DistinctBy(group => group.GroupId)]
        );
    }

    private Task<ListGroupsReply> ListAsync(NodeId node) =>
        CoordinatorCalls.RunAsync(
            () => GrainFactory.GetGrain<ILedGroupCatalogueGrain>(NodeKey.Of(node, "")).List(),
            (_, message) => new ListGroupsReply(ErrorCode.CoordinatorNotAvailable, message, [])
        );
}
