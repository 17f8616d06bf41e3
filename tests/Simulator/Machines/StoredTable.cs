using Microsoft.Data.Sqlite;
using StreamCoord.Simulator.Disks;

namespace StreamCoord.Simulator.Machines;

/// <summary>
/// A silo's use of the leadership table. A real silo stores newer rows in SQLite before it acts on them, so here they wait for a flush
/// too. Also tells the cluster which changes are in flight.
/// </summary>
internal sealed class StoredTable(ILeadershipTable table, Cluster cluster, DiskThread thread, ProcessDisk disk) : ILeadershipTable
{
    private const int IoErrorCode = 10;

    private readonly Dictionary<(TopicId, int), long> _storedVersions = [];

    public Task CreateAsync(TopicId topicId, int firstPartition, IReadOnlyList<PartitionReplicas> partitions) =>
        table.CreateAsync(topicId, firstPartition, partitions);

    public Task<IReadOnlyList<LeadershipRow>> ReadAllAsync() => StoreAsync(table.ReadAllAsync());

    public Task<string?> ReadFingerprintAsync() => table.ReadFingerprintAsync();

    public Task<IReadOnlyList<LeadershipRow>> ReadAsync(TopicId topicId) => StoreAsync(table.ReadAsync(topicId));

    public Task<LeadershipRow?> FindAsync(TopicId topicId, int partition) => StoreAsync(table.FindAsync(topicId, partition));

    public Task<IReadOnlyList<LeadershipRow>> ClaimAsync(IReadOnlyList<Claim> claims, ReplicaId self) =>
        StoreAsync(table.ClaimAsync(claims, self));

    public Task<IReadOnlyList<LeadershipRow>> ElectEligibleAsync(IReadOnlyList<Claim> claims, ReplicaId self) =>
        StoreAsync(table.ElectEligibleAsync(claims, self));

    public Task<IReadOnlyList<LeadershipRow>> ChangeInSyncAsync(IReadOnlyList<MemberChange> changes)
    {
        foreach (MemberChange change in changes)
        {
            cluster.Find(change.TopicId, change.Partition)?.Proposed(change.Change);
        }
        return StoreAsync(table.ChangeInSyncAsync(changes));
    }

    public Task<LeadershipRow?> AssignAsync(TopicId topicId, int partition, long expectedVersion, Assignment assignment) =>
        StoreAsync(table.AssignAsync(topicId, partition, expectedVersion, assignment));

    public Task DeleteAsync(TopicId topicId) => table.DeleteAsync(topicId);

    private async Task<LeadershipRow?> StoreAsync(Task<LeadershipRow?> call) =>
        await call is { } row ? (await StoreAsync(Task.FromResult<IReadOnlyList<LeadershipRow>>([row])))[0] : null;

    private async Task<IReadOnlyList<LeadershipRow>> StoreAsync(Task<IReadOnlyList<LeadershipRow>> call)
    {
        IReadOnlyList<LeadershipRow> rows = await call;
        if (rows.Any(row => row.InSync.Version > _storedVersions.GetValueOrDefault((row.TopicId, row.Partition), -1)))
        {
            try
            {
                await thread.RunAsync(() => disk.FlushDirectory("/"));
            }
            catch (IOException failure)
            {
                throw new SqliteException(failure.Message, IoErrorCode);
            }
            foreach (LeadershipRow row in rows)
            {
                _storedVersions[(row.TopicId, row.Partition)] = Math.Max(
                    row.InSync.Version,
                    _storedVersions.GetValueOrDefault((row.TopicId, row.Partition))
                );
            }
        }
        return rows;
    }
}
