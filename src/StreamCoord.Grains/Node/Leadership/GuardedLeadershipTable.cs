using System.Data.Common;
using StreamCoord.Grains.Storage;
using StreamCoord.Replication;

namespace StreamCoord.Grains.Leadership;

/// <summary>
/// Wraps the shared leadership table and rejects it if it was rolled back to a state older than this silo has seen. Stores every row in the
/// data directory before returning it. Thread-safe.
/// </summary>
internal sealed class GuardedLeadershipTable(ILeadershipTable table, IKnownRows known) : ILeadershipTable
{
    /// <summary>
    /// Returns a token that is cancelled while the disk has stalled. Reads then return rows that are not stored, so that the silo can still
    /// route calls and manage topics. It cannot commit anything under them, and a claim still waits for the disk.
    /// </summary>
    public Func<CancellationToken> Stalled { get; init; } = () => CancellationToken.None;

    /// <summary>
    /// If set, a read also succeeds while the disk rejects writes, unless this node would lead under a row that is not stored.
    /// </summary>
    public NodeId? Self { get; init; }

    /// <summary>Receives the reason why the table has refused a change, or null after one that it has accepted.</summary>
    public Action<string?> Written { get; init; } = _ => { };

    public Task CreateAsync(TopicId topicId, int firstPartition, IReadOnlyList<PartitionReplicas> partitions) =>
        table.CreateAsync(topicId, firstPartition, partitions);

    public async Task<IReadOnlyList<LeadershipRow>> ReadAllAsync()
    {
        long since = known.Now;
        IReadOnlyList<LeadershipRow> rows = await table.ReadAllAsync();
        await AdoptAsync(rows, since, isWhole: true);
        return rows;
    }

    public async Task<LeadershipChanges> ReadChangesAsync(string? cursor)
    {
        long since = known.Now;
        LeadershipChanges changes = await table.ReadChangesAsync(cursor);
        await AdoptAsync(changes.Rows, since, changes.IsWhole);
        // Rows that the disk has not stored are read again.
        return changes.Rows.All(known.Has) ? changes : new(changes.Rows, changes.IsWhole, cursor);
    }

    public Task<IReadOnlyList<LeadershipRow>> ReadAsync(TopicId topicId) => GuardAsync(() => table.ReadAsync(topicId), isRead: true);

    public Task<LeadershipRow?> FindAsync(TopicId topicId, int partition) =>
        GuardAsync(() => table.FindAsync(topicId, partition), isRead: true);

    public Task<IReadOnlyList<LeadershipRow>> ClaimAsync(IReadOnlyList<Claim> claims, ReplicaId self) =>
        GuardAsync(() => table.ClaimAsync(claims, self));

    public Task<IReadOnlyList<LeadershipRow>> ElectEligibleAsync(IReadOnlyList<Claim> claims, ReplicaId self) =>
        GuardAsync(() => table.ElectEligibleAsync(claims, self));

    public Task<IReadOnlyList<LeadershipRow>> ChangeInSyncAsync(IReadOnlyList<MemberChange> changes) =>
        GuardAsync(() => table.ChangeInSyncAsync(changes));

    public Task<LeadershipRow?> AssignAsync(TopicId topicId, int partition, long expectedVersion, Assignment assignment) =>
        GuardAsync(() => table.AssignAsync(topicId, partition, expectedVersion, assignment));

    public async Task DeleteAsync(TopicId topicId)
    {
        await table.DeleteAsync(topicId);
        await TryWriteAsync(() => known.ForgetAsync(topicId), mayFail: Self is not null);
    }

    private async Task AdoptAsync(IReadOnlyList<LeadershipRow> rows, long since, bool isWhole)
    {
        Check(rows, since, isWhole);
        await TryWriteAsync(() => known.StoreAsync(rows), mayFail: LeadsNoneAnew(rows));
        await (isWhole ? TryWriteAsync(() => known.ForgetOthersAsync(rows, since), mayFail: Self is not null) : Task.CompletedTask);
    }

    private async Task<IReadOnlyList<LeadershipRow>> GuardAsync(Func<Task<IReadOnlyList<LeadershipRow>>> ask, bool isRead = false)
    {
        long since = known.Now;
        IReadOnlyList<LeadershipRow> rows = await (isRead ? ask() : WatchAsync(ask));
        Check(rows, since, isWhole: false);
        await (isRead ? TryWriteAsync(() => known.StoreAsync(rows), mayFail: LeadsNoneAnew(rows)) : known.StoreAsync(rows));
        return rows;
    }

    private async Task<LeadershipRow?> GuardAsync(Func<Task<LeadershipRow?>> ask, bool isRead = false) =>
        (await GuardAsync(async () => await ask() is { } row ? (IReadOnlyList<LeadershipRow>)[row] : [], isRead)).SingleOrDefault();

    private bool LeadsNoneAnew(IReadOnlyList<LeadershipRow> rows) =>
        Self is not null && rows.All(row => row.LeaderNode != Self || known.Has(row));

    private async Task TryWriteAsync(Func<Task> write, bool mayFail)
    {
        CancellationToken stalled = Stalled();
        try
        {
            await (stalled.IsCancellationRequested ? Task.CompletedTask : write().WaitAsync(stalled));
        }
        catch (OperationCanceledException) when (stalled.IsCancellationRequested)
        {
            // The write completes when the disk recovers.
        }
        catch (DbException) when (mayFail)
        {
            // The logs report a failing disk.
        }
    }

    private async Task<IReadOnlyList<LeadershipRow>> WatchAsync(Func<Task<IReadOnlyList<LeadershipRow>>> change)
    {
        try
        {
            IReadOnlyList<LeadershipRow> rows = await change();
            Written(null);
            return rows;
        }
        catch (DbException failure)
        {
            Written(failure.Message);
            throw;
        }
    }

    private void Check(IReadOnlyList<LeadershipRow> rows, long since, bool isWhole)
    {
        if (known.FindProblem(rows, since, isWhole) is { } problem)
        {
            throw new DatabaseException(
                $"The leadership table was rolled back while this silo was using it: {problem}. "
                    + $"Stop all silos, run 'streamcoord cluster recover', and start them."
            );
        }
    }
}
