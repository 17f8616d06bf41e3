using StreamCoord.Grains.Leadership;
using StreamCoord.Quorum;
using StreamCoord.Replication;

namespace StreamCoord.Grains.QuorumStore;

/// <summary>The leadership table in the quorum. Stateless.</summary>
internal sealed class QuorumLeadershipTable(QuorumMember quorum) : ILeadershipTable
{
    /// <summary>The rows per transaction. Heartbeats wait while one is sent or applied, and a conflict on one row repeats it.</summary>
    private const int RowsMax = 500;

    private const int TransactionsInFlightMax = 10;

    public async Task CreateAsync(TopicId topicId, int firstPartition, IReadOnlyList<PartitionReplicas> partitions)
    {
        Invariant.Holds(firstPartition >= 0 && partitions.All(partition => partition.Replicas.Count > 0 && partition.InSync.Count > 0));
        IEnumerable<LeadershipRow> rows = partitions.Select(
            (each, i) =>
                new LeadershipRow(
                    topicId,
                    firstPartition + i,
                    Assignment.Of(each.Replicas),
                    LeaderEpoch.Unknown,
                    null,
                    new InSyncSet(each.InSync, 0)
                )
        );
        foreach (LeadershipRow[] chunk in rows.Chunk(RowsMax))
        {
            await quorum.WriteAsync(state =>
                chunk.Where(row => LeadershipRows.Find(state, topicId, row.Partition) is null).Select(LeadershipRows.Put)
            );
        }
    }

    public async Task<IReadOnlyList<LeadershipRow>> ReadAllAsync() => [.. LeadershipRows.All(await quorum.ReadAsync())];

    public async Task<LeadershipChanges> ReadChangesAsync(string? cursor) => LeadershipRows.ChangesSince(await quorum.ReadAsync(), cursor);

    public async Task<IReadOnlyList<LeadershipRow>> ReadAsync(TopicId topicId) =>
        [.. LeadershipRows.Of(await quorum.ReadAsync(), topicId).OrderBy(row => row.Partition)];

    public async Task<LeadershipRow?> FindAsync(TopicId topicId, int partition) =>
        LeadershipRows.Find(await quorum.ReadAsync(), topicId, partition);

    public Task<IReadOnlyList<LeadershipRow>> ClaimAsync(IReadOnlyList<Claim> claims, ReplicaId self)
    {
        Invariant.Holds(claims.All(claim => claim.Next > claim.Expected));
        return UpdateAsync(
            claims.Select(claim => new Update(claim.TopicId, claim.Partition, row =>
                row.LeaderEpoch == claim.Expected && row.InSync.Contains(self)
                    ? row with
                    {
                        LeaderEpoch = claim.Next,
                        LeaderNode = self.Node,
                    }
                    : null
            ))
        );
    }

    public Task<IReadOnlyList<LeadershipRow>> ElectEligibleAsync(IReadOnlyList<Claim> claims, ReplicaId self)
    {
        Invariant.Holds(claims.All(claim => claim.Next > claim.Expected && claim.Eligible!.Eligible.Contains(self)));
        return UpdateAsync(
            claims.Select(claim => new Update(claim.TopicId, claim.Partition, row =>
                row.LeaderEpoch == claim.Expected && row.InSync.Version == claim.Eligible!.Version && row.InSync.Eligible.Contains(self)
                    ? row with
                    {
                        LeaderEpoch = claim.Next,
                        LeaderNode = self.Node,
                        InSync = row.InSync.ElectEligible(self),
                    }
                    : null
            ))
        );
    }

    public Task<IReadOnlyList<LeadershipRow>> ChangeInSyncAsync(IReadOnlyList<MemberChange> changes)
    {
        Invariant.Holds(changes.All(each => each.Change.Members.Count > 0));
        return UpdateAsync(
            changes.Select(each => new Update(each.TopicId, each.Partition, row =>
                row.LeaderEpoch == each.Change.Epoch && row.InSync.Version == each.Change.Version
                    ? row with
                    {
                        InSync = each.Change.Result,
                    }
                    : null
            ))
        );
    }

    public async Task<LeadershipRow?> AssignAsync(TopicId topicId, int partition, long expectedVersion, Assignment assignment)
    {
        Invariant.Holds(assignment.Target.Count > 0);
        var update = new Update(topicId, partition, row =>
            row.InSync.Version == expectedVersion ? row with { Assignment = assignment } : null
        );
        return (await UpdateAsync([update])).SingleOrDefault();
    }

    public async Task DeleteAsync(TopicId topicId)
    {
        foreach (LeadershipRow[] chunk in (await ReadAsync(topicId)).Reverse().Chunk(RowsMax))
        {
            await quorum.WriteAsync(_ => chunk.Select(LeadershipRows.Delete));
        }
    }

    private async Task<IReadOnlyList<LeadershipRow>> UpdateAsync(IEnumerable<Update> updates)
    {
        List<LeadershipRow> rows = [];
        foreach (Update[][] transactions in updates.Chunk(RowsMax).Chunk(TransactionsInFlightMax))
        {
            rows.AddRange((await Task.WhenAll(transactions.Select(CommitAsync))).SelectMany(committed => committed));
        }
        return rows;
    }

    private Task<List<LeadershipRow>> CommitAsync(Update[] updates) =>
        quorum.UpdateAsync(
            (state, writes) =>
            {
                List<LeadershipRow> rows = [];
                foreach (Update update in updates)
                {
                    if (LeadershipRows.Find(state, update.TopicId, update.Partition) is not { } row)
                    {
                        continue;
                    }
                    if (update.Change(row) is { } changed)
                    {
                        row = changed with { InSync = changed.InSync with { Version = row.InSync.Version + 1 } };
                        writes.Add(LeadershipRows.Put(row));
                    }
                    rows.Add(row);
                }
                return rows;
            }
        );

    // Change returns null to leave the row as it is.
    private sealed record Update(TopicId TopicId, int Partition, Func<LeadershipRow, LeadershipRow?> Change);
}
