using StreamCoord.Grains.Tests.Storage;
using StreamCoord.Replication;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Databases;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Grains.Tests.Leadership;

/// <summary>After the crash of one of its processes, PostgreSQL gives out the transaction ids again that its log does not have.</summary>
[RunsIn(TestTier.Soak)]
public sealed class DatabaseCrashTests
{
    [Fact]
    public async Task AChange_WhoseTransactionIdWasUsedBeforeACrash_IsRead()
    {
        await using var server = new PostgreSqlServer();
        string address = await server.CreateDatabaseAsync(PostgreSqlDatabase.ScriptsUpTo(int.MaxValue));
        await using Database database = await Database.OpenServerAsync(address);
        var table = new LeadershipTable(database);
        (TopicId topic, ReplicaId self) = (TopicId.NewId(), new ReplicaId(new NodeId(1), new Incarnation(Guid.NewGuid())));
        await table.CreateAsync(topic, 0, [new([self.Node], [self])]);
        // Without this process, nothing writes the records of aborted transactions to the disk.
        int writer = await FindAsync("SELECT pid FROM pg_stat_activity WHERE backend_type = 'walwriter'");
        ProcessSignals.Pause(writer);
        await AbortTransactionsAsync(3);
        string? cursor = (await table.ReadChangesAsync(null)).Cursor;

        ProcessSignals.Kill(writer);
        await Poll.RetryAsync(
            () => FindAsync($"SELECT (SELECT pid FROM pg_stat_activity WHERE backend_type = 'walwriter' AND pid <> {writer})"),
            failure => failure is DbException or InvalidCastException
        );
        await table.ClaimAsync([new Claim(topic, 0, LeaderEpoch.Unknown, new LeaderEpoch(0))], self);
        await AbortTransactionsAsync(10);
        LeadershipChanges changes = await table.ReadChangesAsync(cursor);

        Assert.Equal(self.Node, Assert.Single(changes.Rows).LeaderNode);

        async Task<int> FindAsync(string query) =>
            (await database.RunAsync(connection => connection.QueryAsync(query, row => row.GetInt32(0))))[0];

        Task AbortTransactionsAsync(int count) =>
            PostgreSqlServer.ExecuteAsync(
                address,
                string.Concat(Enumerable.Repeat("BEGIN; SELECT pg_current_xact_id(); ROLLBACK;", count))
            );
    }
}
