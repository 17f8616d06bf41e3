using System.Data.Common;
using StreamCoord.Grains.Storage;
using StreamCoord.Log.Storage;

namespace StreamCoord.Grains.Leadership;

/// <summary>
/// Stores the newest leadership rows that this silo has seen in its data directory. A shared table with older rows was lost or restored,
/// and must not be used to elect leaders. Owns an SQLite file with the embedded database's schema. Thread-safe; a completed write is
/// durable.
/// </summary>
/// <remarks>A leader stores a row before acting on it, so at least one replica that may lead the partition has the newest row.</remarks>
internal sealed class KnownLeadership : IKnownRows, IAsyncDisposable
{
    /// <summary>The file's name in the data directory.</summary>
    public const string FileName = "leadership.db";

    private const string SelectDatabase = "SELECT identity FROM shared_database WHERE id = 1";

    private const string StoreDatabase =
        "INSERT INTO shared_database (id, identity) VALUES (1, @identity) ON CONFLICT (id) DO UPDATE SET identity = excluded.identity";

    private const string StoreRow = $"""
        INSERT INTO partition_leadership ({LeadershipRowReader.StoredColumns}, eligible, eligible_version)
        VALUES (@topic, @partition, @replicas, @epoch, @leader, @inSync, @version, @adding, @removing, @eligible, @version)
        ON CONFLICT (topic_id, partition) DO UPDATE SET replicas = excluded.replicas, leader_epoch = excluded.leader_epoch,
            leader_node = excluded.leader_node, in_sync_set = excluded.in_sync_set,
            version = excluded.version, adding = excluded.adding, removing = excluded.removing,
            eligible = excluded.eligible, eligible_version = excluded.eligible_version
        WHERE excluded.version > partition_leadership.version
        """;

    private readonly Database _database;
    private readonly Lock _lock = new();

    /// <summary>
    /// Each row's version, and the value of <see cref="Now"/> when it was first seen. Guarded by the lock, as is <c>_now</c>.
    /// </summary>
    private readonly Dictionary<(TopicId TopicId, int Partition), (long Version, long SeenAt)> _versions = [];

    private long _now;

    private KnownLeadership(Database database) => _database = database;

    /// <summary>
    /// A logical clock that advances when rows are stored. A query must not return older versions than those stored before it started.
    /// </summary>
    public long Now
    {
        get
        {
            lock (_lock)
            {
                return _now;
            }
        }
    }

    /// <summary>Whether a data directory was used with a shared database.</summary>
    public static bool Exists(string dataDirectory) => DiskPaths.Exists(Path.Combine(dataDirectory, FileName));

    /// <summary>Opens or creates the file in a data directory.</summary>
    /// <exception cref="DatabaseException">The file is corrupt or was written by a newer build.</exception>
    public static async Task<KnownLeadership> OpenAsync(string dataDirectory)
    {
        var known = new KnownLeadership(await Database.OpenEmbeddedAsync(Path.Combine(dataDirectory, FileName)));
        foreach (LeadershipRow row in await known.ReadAllAsync())
        {
            known._versions.Add((row.TopicId, row.Partition), (row.InSync.Version, 0));
        }
        return known;
    }

    /// <summary>The identity of the database that the rows were read from; null when there was none yet.</summary>
    public Task<string?> FindDatabaseAsync() =>
        _database.RunAsync(async connection =>
        {
            await using DbCommand command = connection.CreateCommand(SelectDatabase, []);
            return await command.ExecuteScalarAsync() as string;
        });

    /// <summary>Stores the identity of the shared database now in use.</summary>
    public Task StoreDatabaseAsync(string identity) =>
        _database.RunAsync(async connection =>
        {
            await using DbCommand command = connection.CreateCommand(StoreDatabase, [("identity", identity)]);
            return await command.ExecuteNonQueryAsync();
        });

    /// <summary>Every stored row.</summary>
    public Task<IReadOnlyList<LeadershipRow>> ReadAllAsync() => new LeadershipTable(_database).ReadAllAsync();

    /// <summary>
    /// Checks whether the table was rolled back: a row is older than the stored one, or the znode tree's row is missing. Returns a
    /// description of the problem, or null.
    /// </summary>
    /// <param name="rows">Rows that were read from the table.</param>
    /// <param name="since">The value of <see cref="Now"/> before the read. Rows stored later may legitimately be newer.</param>
    /// <param name="isWhole">Whether they are the whole table.</param>
    public string? FindProblem(IReadOnlyList<LeadershipRow> rows, long since, bool isWhole)
    {
        lock (_lock)
        {
            foreach (LeadershipRow row in rows)
            {
                if (
                    _versions.TryGetValue((row.TopicId, row.Partition), out (long Version, long SeenAt) known)
                    && known.SeenAt <= since
                    && row.InSync.Version < known.Version
                )
                {
                    return $"it has version {row.InSync.Version} of partition {row.Partition} of the topic with id {row.TopicId}, "
                        + $"and this node has seen version {known.Version}";
                }
            }
            return
                isWhole
                && _versions.TryGetValue((TreePartition.TopicId, 0), out (long Version, long SeenAt) tree)
                && tree.SeenAt <= since
                && !rows.Any(row => row.TopicId == TreePartition.TopicId)
                ? "it has no row for the znode tree"
                : null;
        }
    }

    /// <summary>Stores those rows that are newer than the stored ones. Durable when it returns.</summary>
    public Task StoreAsync(IReadOnlyList<LeadershipRow> rows)
    {
        LeadershipRow[] newer;
        lock (_lock)
        {
            newer =
            [
                .. rows.Where(row =>
                    !_versions.TryGetValue((row.TopicId, row.Partition), out (long Version, long) known)
                    || known.Version < row.InSync.Version
                ),
            ];
        }
        return newer.Length == 0 ? Task.CompletedTask : StoreNewerAsync(newer);
    }

    /// <summary>Removes the topics missing from a full read of the table, because they were deleted.</summary>
    /// <param name="rows">The table.</param>
    /// <param name="since">The value of <see cref="Now"/> before the read.</param>
    public Task ForgetOthersAsync(IReadOnlyList<LeadershipRow> rows, long since)
    {
        TopicId[] gone;
        lock (_lock)
        {
            gone =
            [
                .. _versions
                    .Where(pair => pair.Value.SeenAt <= since)
                    .Select(pair => pair.Key.TopicId)
                    .Distinct()
                    .Except(rows.Select(row => row.TopicId)),
            ];
        }
        return gone.Length == 0 ? Task.CompletedTask : Task.WhenAll(gone.Select(ForgetAsync));
    }

    /// <summary>Removes a deleted topic's rows.</summary>
    public async Task ForgetAsync(TopicId topicId)
    {
        await new LeadershipTable(_database).DeleteAsync(topicId);
        lock (_lock)
        {
            foreach ((TopicId, int) key in _versions.Keys.Where(key => key.TopicId == topicId).ToArray())
            {
                _versions.Remove(key);
            }
        }
    }

    /// <summary>Removes all rows.</summary>
    public async Task ClearAsync()
    {
        foreach (TopicId topicId in (await ReadAllAsync()).Select(row => row.TopicId).Distinct())
        {
            await ForgetAsync(topicId);
        }
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _database.DisposeAsync();

    bool IKnownRows.Has(LeadershipRow row)
    {
        lock (_lock)
        {
            return _versions.TryGetValue((row.TopicId, row.Partition), out (long Version, long) known)
                && known.Version >= row.InSync.Version;
        }
    }

    private async Task StoreNewerAsync(LeadershipRow[] rows)
    {
        await _database.RunInTransactionAsync(async connection =>
        {
            await connection.ExecuteAllAsync(StoreRow, rows.Select(LeadershipRowReader.ParametersOf));
            return true;
        });
        lock (_lock)
        {
            _now++;
            foreach (LeadershipRow row in rows)
            {
                if (
                    !_versions.TryGetValue((row.TopicId, row.Partition), out (long Version, long) known)
                    || known.Version < row.InSync.Version
                )
                {
                    _versions[(row.TopicId, row.Partition)] = (row.InSync.Version, _now);
                }
            }
        }
    }
}
