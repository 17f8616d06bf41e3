using Orleans.Concurrency;
using StreamCoord.Clocks;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Coordinators;

namespace StreamCoord.Grains.Groups;

/// <summary>The saved changes of one node's groups. Key: <see cref="NodeKey"/> of the node.</summary>
[Alias("StreamCoord.ISavedChangesGrain")]
internal interface ISavedChangesGrain : IGrainWithStringKey
{
    /// <summary>Lists the changes, and the partitions of <c>__consumer_offsets</c> that were searched.</summary>
    [Alias("List")]
    Task<(SavedChange[] Changes, int[] Searched)> List();

    /// <summary>Returns the offsets that a change has replaced; none if this node no longer has it.</summary>
    [Alias("Read")]
    Task<ReplacedOffset[]> Read(string groupId, Guid id);

    /// <summary>Removes a change that was undone. After a failure, it stays listed.</summary>
    [Alias("Remove")]
    Task Remove(string groupId, Guid id);
}

/// <inheritdoc cref="ISavedChangesGrain"/>
[Reentrant, NodePlacement, GrainType("saved-changes")]
internal sealed class SavedChangesGrain(OffsetsPartitions partitions, TimeProvider time) : Grain, ISavedChangesGrain
{
    public async Task<(SavedChange[] Changes, int[] Searched)> List()
    {
        (IReadOnlyList<int> led, IReadOnlyList<CoordinatorPartition<OffsetsTerm>> used) = await partitions.FindLedAsync();
        try
        {
            List<SavedChange> changes = [];
            foreach (OffsetsTerm term in await Task.WhenAll(used.Select(partition => partition.GetTermAsync())))
            {
                await term.RequireLeaseAsync();
                changes.AddRange(term.Saved.List(time.Read()));
            }
            return ([.. changes], [.. led]);
        }
        catch (CoordinatorUnavailableException)
        {
            // The caller notices that partitions are missing.
            return ([], []);
        }
    }

    public Task<ReplacedOffset[]> Read(string groupId, Guid id) =>
        Task.FromResult<ReplacedOffset[]>([
            .. (partitions.Of(groupId).Loaded?.Saved.Read(groupId, id) ?? []).SelectMany(part => part.Offsets),
        ]);

    public Task Remove(string groupId, Guid id) =>
        partitions.Of(groupId).Loaded is { } term ? term.AppendAllAsync(term.Saved.Remove(id)) : Task.CompletedTask;
}
