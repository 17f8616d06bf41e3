using StreamCoord.Grains.Tests.Storage;
using StreamCoord.Replication;
using StreamCoord.TestSupport;

namespace StreamCoord.Grains.Tests.Leadership;

/// <summary>Tests a data directory's record of the shared leadership table, and how it handles a rolled-back table.</summary>
public sealed class KnownLeadershipTests : IAsyncLifetime
{
    private static readonly ReplicaId One = new(new NodeId(1), new Incarnation(Guid.NewGuid()));
    private static readonly ReplicaId Two = new(new NodeId(2), new Incarnation(Guid.NewGuid()));

    private readonly TopicId _topic = TopicId.NewId();
    private readonly TemporaryDirectory _directory = new();
    private readonly SqliteFile _file = new();
    private Database _database = null!;
    private LeadershipTable _table = null!;
    private KnownLeadership _known = null!;

    public async ValueTask InitializeAsync()
    {
        _database = await _file.OpenAsync();
        _table = new LeadershipTable(_database);
        _known = await KnownLeadership.OpenAsync(_directory.Path);
        await _table.CreateAsync(TreePartition.TopicId, 0, [new PartitionReplicas([One.Node], [One])]);
        await _table.CreateAsync(_topic, 0, [new PartitionReplicas([One.Node, Two.Node], [One, Two])]);
    }

    public async ValueTask DisposeAsync()
    {
        await _known.DisposeAsync();
        await _database.DisposeAsync();
        await _file.DisposeAsync();
        _directory.Dispose();
    }

    [Fact]
    public async Task Row_IsStored_BeforeTheCallerSeesIt()
    {
        var guarded = new GuardedLeadershipTable(_table, _known);
        LeadershipRow claimed = Assert.Single(
            await guarded.ClaimAsync([new Claim(_topic, 0, LeaderEpoch.Unknown, new LeaderEpoch(3))], One)
        );
        LeadershipRow changed = (
            await guarded.ChangeInSyncAsync(
                _topic,
                0,
                new InSyncChange(claimed.LeaderEpoch, claimed.InSync.Version, [One]) { Eligible = [Two] }
            )
        )!;

        LeadershipRow stored = Assert.Single(await ReopenAsync());

        Assert.Equal(
            (changed.InSync.Version, changed.LeaderEpoch, changed.LeaderNode),
            (stored.InSync.Version, stored.LeaderEpoch, stored.LeaderNode)
        );
        Assert.Equal([One], stored.InSync.Members);
        Assert.Equal([Two], stored.InSync.Eligible);
        Assert.Equal([One.Node, Two.Node], stored.Replicas);
    }

    [Fact]
    public async Task TableThatWasSetBack_IsRefused()
    {
        var guarded = new GuardedLeadershipTable(_table, _known);
        await guarded.ReadAllAsync();
        await guarded.ClaimAsync([new Claim(_topic, 0, LeaderEpoch.Unknown, new LeaderEpoch(3))], One);
        await ExecuteAsync("UPDATE partition_leadership SET version = 0, leader_epoch = -1");

        DatabaseException refusal = await Assert.ThrowsAsync<DatabaseException>(guarded.ReadAllAsync);
        await Assert.ThrowsAsync<DatabaseException>(() => guarded.FindAsync(_topic, 0));

        Assert.Contains("streamcoord cluster recover", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task TableWithoutTheTree_IsRefused_AndDeletedTopicsAreForgotten()
    {
        var guarded = new GuardedLeadershipTable(_table, _known);
        await guarded.ReadAllAsync();
        await _table.DeleteAsync(_topic);
        await guarded.ReadAllAsync();
        Assert.Equal(TreePartition.TopicId, Assert.Single(await _known.ReadAllAsync()).TopicId);
        await ExecuteAsync("DELETE FROM partition_leadership");

        await Assert.ThrowsAsync<DatabaseException>(guarded.ReadAllAsync);

        Assert.Single(await _known.ReadAllAsync());
    }

    /// <summary>A query may bring rows that were read before another query's newer ones were stored.</summary>
    [Fact]
    public async Task LateAnswer_IsNoProblem()
    {
        long since = _known.Now;
        IReadOnlyList<LeadershipRow> late = await _table.ReadAllAsync();
        await new GuardedLeadershipTable(_table, _known).ClaimAsync([new Claim(_topic, 0, LeaderEpoch.Unknown, new LeaderEpoch(3))], One);

        Assert.Null(_known.FindProblem(late, since, isWhole: true));
        Assert.NotNull(_known.FindProblem(late, _known.Now, isWhole: true));
    }

    private Task<int> ExecuteAsync(string statement) =>
        _database.RunAsync(async connection =>
        {
            await using System.Data.Common.DbCommand command = connection.CreateCommand(statement, []);
            return await command.ExecuteNonQueryAsync();
        });

    private async Task<IReadOnlyList<LeadershipRow>> ReopenAsync()
    {
        await _known.DisposeAsync();
        _known = await KnownLeadership.OpenAsync(_directory.Path);
        return await _known.ReadAllAsync();
    }
}
