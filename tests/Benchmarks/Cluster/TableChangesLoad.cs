using System.Diagnostics;
using StreamCoord.Benchmarks.Measuring;
using StreamCoord.Grains.Leadership;
using StreamCoord.Grains.QuorumStore;
using StreamCoord.Grains.Storage;
using StreamCoord.Quorum.State;
using StreamCoord.Replication;
using StreamCoord.TestSupport.Databases;

namespace StreamCoord.Benchmarks.Cluster;

/// <summary>
/// Measures one change of leader and another silo's read of it, in leadership tables of two sizes. The quorum's figure leaves out its disk
/// and network, which do not depend on the size.
/// </summary>
internal static class TableChangesLoad
{
    private const int PartitionsPerTopic = 100;
    private const int Turns = 9;
    private const int ChangesPerTurn = 100;

    private static readonly ReplicaId Leader = new(new NodeId(1), new Incarnation(Guid.NewGuid()));
    private static readonly int[] RowCounts = [1_000, 100_000];

    public static async Task RunAsync()
    {
        var results = new ResultTable();
        await using var server = new PostgreSqlServer();
        List<(string Store, int Rows, Func<Task> Change)> cases = [];
        List<Database> databases = [];
        foreach (int rows in RowCounts)
        {
            TopicId[] topics = [.. Enumerable.Range(0, rows / PartitionsPerTopic).Select(_ => TopicId.NewId())];
            databases.Add(await Database.OpenServerAsync(PostgreSqlServer.Pooled(await BenchmarkCluster.CreateDatabaseAsync(server))));
            cases.Add(("PostgreSQL", rows, await PrepareAsync(new LeadershipTable(databases[^1]), topics)));
            cases.Add(("Quorum", rows, PrepareQuorum(topics)));
        }
        foreach ((string store, int rows, Func<Task> change) in Enumerable.Repeat(cases, Turns).SelectMany(each => each))
        {
            var clock = Stopwatch.StartNew();
            for (int i = 0; i < ChangesPerTurn; i++)
            {
                await change();
            }
            results.Add($"{store}, µs for a change and its read", $"{rows} rows", clock.Elapsed.TotalMicroseconds / ChangesPerTurn);
        }
        results.Print("Store");
        await Task.WhenAll(databases.Select(database => database.DisposeAsync().AsTask()));
    }

    private static async Task<Func<Task>> PrepareAsync(LeadershipTable table, TopicId[] topics)
    {
        foreach (TopicId topic in topics)
        {
            await table.CreateAsync(topic, 0, [.. Enumerable.Repeat(new PartitionReplicas([Leader.Node], [Leader]), PartitionsPerTopic)]);
        }
        (string? cursor, int count) = ((await table.ReadChangesAsync(null)).Cursor, 0);
        return async () =>
        {
            (TopicId topic, int partition) = Choose(topics, count++);
            await table.ClaimAsync([new Claim(topic, partition, LeaderEpoch.Unknown, new LeaderEpoch(0))], Leader);
            cursor = RequireOne(await table.ReadChangesAsync(cursor));
        };
    }

    private static Func<Task> PrepareQuorum(TopicId[] topics)
    {
        StoreState state = StoreState.Empty.Apply(
            Enumerable.Range(0, topics.Length * PartitionsPerTopic).Select(number => Put(Choose(topics, number), version: 0))
        );
        (string? cursor, int count) = (LeadershipRows.ChangesSince(state, null).Cursor, 0);
        return () =>
        {
            state = state.Apply([Put(Choose(topics, count++), version: 1)]);
            cursor = RequireOne(LeadershipRows.ChangesSince(state, cursor));
            return Task.CompletedTask;
        };

        static Write Put((TopicId Topic, int Partition) row, long version) =>
            LeadershipRows.Put(new(row.Topic, row.Partition, Assignment.Of([Leader.Node]), new(0), Leader.Node, new([Leader], version)));
    }

    private static (TopicId Topic, int Partition) Choose(TopicId[] topics, int number) =>
        (topics[number % topics.Length], number / topics.Length);

    private static string? RequireOne(LeadershipChanges changes) =>
        changes.Rows.Count == 1 ? changes.Cursor : throw new InvalidOperationException($"One change returned {changes.Rows.Count} rows.");
}
