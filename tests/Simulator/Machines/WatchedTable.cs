using System.Data.Common;

namespace StreamCoord.Simulator.Machines;

/// <summary>Tells the checks which changes of the leadership table are in flight.</summary>
internal sealed class WatchedTable(ILeadershipTable table, Cluster cluster) : ILeadershipTable
{
    public Task CreateAsync(TopicId topicId, int firstPartition, IReadOnlyList<PartitionReplicas> partitions) =>
        table.CreateAsync(topicId, firstPartition, partitions);

    public Task<IReadOnlyList<LeadershipRow>> ReadAllAsync() => table.ReadAllAsync();

    public Task<LeadershipChanges> ReadChangesAsync(string? cursor) => table.ReadChangesAsync(cursor);

    public Task<IReadOnlyList<LeadershipRow>> ReadAsync(TopicId topicId) => table.ReadAsync(topicId);

    public Task<LeadershipRow?> FindAsync(TopicId topicId, int partition) => table.FindAsync(topicId, partition);

    public Task<IReadOnlyList<LeadershipRow>> ClaimAsync(IReadOnlyList<Claim> claims, ReplicaId self) =>
        cluster.RefusesClaims ? Task.FromException<IReadOnlyList<LeadershipRow>>(new RefusedException()) : table.ClaimAsync(claims, self);

    public Task<IReadOnlyList<LeadershipRow>> ElectEligibleAsync(IReadOnlyList<Claim> claims, ReplicaId self) =>
        table.ElectEligibleAsync(claims, self);

    public Task<IReadOnlyList<LeadershipRow>> ChangeInSyncAsync(IReadOnlyList<MemberChange> changes)
    {
        foreach (MemberChange change in changes)
        {
            cluster.Find(change.TopicId, change.Partition)?.Proposed(change.Change);
        }
        return table.ChangeInSyncAsync(changes);
    }

    public Task<LeadershipRow?> AssignAsync(TopicId topicId, int partition, long expectedVersion, Assignment assignment) =>
        table.AssignAsync(topicId, partition, expectedVersion, assignment);

    public Task DeleteAsync(TopicId topicId) => table.DeleteAsync(topicId);

    private sealed class RefusedException() : DbException("The table is read-only.");
}
