using StreamCoord.Replication;

namespace StreamCoord.Grains.Leadership;

/// <summary>
/// The authority on each partition's leader and on the replicas that may lead next. Leader epochs only increase and each is granted once,
/// even with duplicate Orleans activations. Every change increments the row's version. Safe for concurrent use by any number of silos. A
/// completed call is durable; a failed call may still have taken effect.
/// </summary>
internal interface ILeadershipTable
{
    /// <summary>
    /// Creates the missing rows, without a leader. Existing rows are unchanged. A failed call may have created the first of them, but never
    /// leaves a gap.
    /// </summary>
    /// <param name="topicId">The topic id.</param>
    /// <param name="firstPartition">The index of the first partition to create.</param>
    /// <param name="partitions">The replicas of that partition and the following ones.</param>
    Task CreateAsync(TopicId topicId, int firstPartition, IReadOnlyList<PartitionReplicas> partitions);

    /// <summary>Reads all rows, in no particular order.</summary>
    Task<IReadOnlyList<LeadershipRow>> ReadAllAsync();

    /// <summary>
    /// Reads the rows that have changed since the read that returned a cursor. Reads all rows without a cursor, after a deletion, and
    /// whenever the table cannot tell what has changed.
    /// </summary>
    async Task<LeadershipChanges> ReadChangesAsync(string? cursor) => new(await ReadAllAsync(), isWhole: true, cursor: null);

    /// <summary>Reads a topic's rows in partition order; empty if it has none.</summary>
    Task<IReadOnlyList<LeadershipRow>> ReadAsync(TopicId topicId);

    /// <summary>One partition's row, or null.</summary>
    Task<LeadershipRow?> FindAsync(TopicId topicId, int partition);

    /// <summary>
    /// Grants the epoch <see cref="Claim.Next"/> for each claim whose row still has the epoch <see cref="Claim.Expected"/> and lists
    /// <paramref name="self"/> as in sync. Claims are batched, so a failed call may have granted some of them.
    /// </summary>
    /// <param name="claims">
    /// At most one per partition. A replica must not have two claims for a partition in flight, because it could not tell which was
    /// granted.
    /// </param>
    /// <param name="self">The claiming replica.</param>
    /// <returns>
    /// The resulting rows, in no particular order; missing rows are omitted. A claim was granted if its row has the epoch
    /// <see cref="Claim.Next"/> and the node of <paramref name="self"/> as its leader.
    /// </returns>
    Task<IReadOnlyList<LeadershipRow>> ClaimAsync(IReadOnlyList<Claim> claims, ReplicaId self);

    /// <summary>
    /// Claims epochs for an eligible leader replica when no in-sync replica is alive. A claim is granted only if the row still has the
    /// version of <see cref="Claim.Eligible"/>. <paramref name="self"/> then becomes the only in-sync replica, and the previous members
    /// become eligible.
    /// </summary>
    Task<IReadOnlyList<LeadershipRow>> ElectEligibleAsync(IReadOnlyList<Claim> claims, ReplicaId self);

    /// <summary>
    /// Replaces each in-sync set whose row still has the change's epoch and version. Changes are batched, so a failed call may have applied
    /// some of them.
    /// </summary>
    /// <param name="changes">At most one per partition.</param>
    /// <returns>The resulting rows, changed or not, in no particular order; missing rows are omitted.</returns>
    Task<IReadOnlyList<LeadershipRow>> ChangeInSyncAsync(IReadOnlyList<MemberChange> changes);

    /// <summary>Replaces the replica assignment if the row still has the expected version.</summary>
    /// <returns>The resulting row, changed or not; null if it does not exist.</returns>
    Task<LeadershipRow?> AssignAsync(TopicId topicId, int partition, long expectedVersion, Assignment assignment);

    /// <summary>Deletes the topic's rows, if any. A failed call may have deleted the last of them.</summary>
    Task DeleteAsync(TopicId topicId);
}
