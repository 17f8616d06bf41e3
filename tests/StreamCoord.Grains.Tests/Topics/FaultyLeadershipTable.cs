using StreamCoord.Replication;

namespace StreamCoord.Grains.Tests.Topics;

/// <summary>A leadership table that applies a <see cref="FaultPlan"/> to creations and deletions.</summary>
internal sealed class FaultyLeadershipTable(LeadershipTable table, FaultPlan faults) : ILeadershipTable
{
    private Func<Task>? _afterFind;

    /// <summary>Runs a step between the next read of one row and its response.</summary>
    public void AfterNextFind(Func<Task> step) => _afterFind = step;

    public Task CreateAsync(TopicId topicId, int firstPartition, IReadOnlyList<PartitionReplicas> partitions) =>
        topicId == TreePartition.TopicId
            ? table.CreateAsync(topicId, firstPartition, partitions)
            : faults.RunAsync(() => table.CreateAsync(topicId, firstPartition, partitions));

    public Task DeleteAsync(TopicId topicId) => faults.RunAsync(() => table.DeleteAsync(topicId));

    public Task<IReadOnlyList<LeadershipRow>> ReadAsync(TopicId topicId) => table.ReadAsync(topicId);

    public async Task<LeadershipRow?> FindAsync(TopicId topicId, int partition)
    {
        LeadershipRow? row = await table.FindAsync(topicId, partition);
        await (Interlocked.Exchange(ref _afterFind, null)?.Invoke() ?? Task.CompletedTask);
        return row;
    }

    public Task<IReadOnlyList<LeadershipRow>> ReadAllAsync() => table.ReadAllAsync();

    public Task<IReadOnlyList<LeadershipRow>> ClaimAsync(IReadOnlyList<Claim> claims, ReplicaId self) => table.ClaimAsync(claims, self);

    public Task<IReadOnlyList<LeadershipRow>> ElectEligibleAsync(IReadOnlyList<Claim> claims, ReplicaId self) =>
        table.ElectEligibleAsync(claims, self);

    public Task<IReadOnlyList<LeadershipRow>> ChangeInSyncAsync(IReadOnlyList<MemberChange> changes) => table.ChangeInSyncAsync(changes);

    public Task<LeadershipRow?> AssignAsync(TopicId topicId, int partition, long expectedVersion, Assignment assignment) =>
        table.AssignAsync(topicId, partition, expectedVersion, assignment);
}
