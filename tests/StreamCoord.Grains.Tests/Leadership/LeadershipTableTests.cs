using StreamCoord.Grains.QuorumStore;
using StreamCoord.Grains.Tests.Storage;
using StreamCoord.Replication;
using StreamCoord.TestSupport.Databases;

namespace StreamCoord.Grains.Tests.Leadership;

/// <summary>Tests the leadership table in every kind of store.</summary>
public abstract class LeadershipTableTests(IDatabaseSource? source) : IAsyncLifetime
{
    private static readonly ReplicaId One = NewReplica(1);
    private static readonly ReplicaId Two = NewReplica(2);
    private static readonly ReplicaId Twelve = NewReplica(12);

    private readonly TopicId _topic = TopicId.NewId();
    private readonly TestStore _store = new(source);
    private readonly bool _isEmbedded = source is SqliteFile;
    private ILeadershipTable _table = null!;

    public async ValueTask InitializeAsync() => _table = (await _store.OpenAsync()).Leadership;

    public async ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        await _store.DisposeAsync();
    }

    [Fact]
    public async Task Create_Twice_KeepsWhatIsThereAndAddsWhatLacks()
    {
        await CreateAsync(2, [One.Node, Two.Node], One);
        Assert.True(await TryClaimAsync(1, -1, 5, One));
        await CreateAsync(4, [Two.Node], Two);

        IReadOnlyList<LeadershipRow> rows = await _table.ReadAsync(_topic);

        Assert.Equal([0, 1, 2, 3], rows.Select(row => row.Partition));
        Assert.Equal([-1, 5, -1, -1], rows.Select(row => row.LeaderEpoch.Value));
        Assert.Equal([null, One.Node, null, null], rows.Select(row => row.LeaderNode));
        Assert.Equal([0L, 1L, 0L, 0L], rows.Select(row => row.InSync.Version));
        Assert.Equal([One.Node, Two.Node], rows[1].Replicas);
        Assert.Equal([One], rows[1].InSync.Members);
        Assert.Equal([Two.Node], rows[3].Replicas);
    }

    [Fact]
    public async Task Changes_AreExactlyTheChangedRows_AndAllRowsAfterADeletion()
    {
        var other = TopicId.NewId();
        (Func<Task> Change, bool IsWhole, int Rows)[] steps =
        [
            (() => CreateAsync(2, [One.Node, Two.Node], One), false, 2),
            // The same number of rows with the same versions.
            (
                () =>
                    Task.WhenAll(
                        _table.DeleteAsync(_topic),
                        _table.CreateAsync(other, 0, [new([One.Node], [One]), new([One.Node], [One])])
                    ),
                true,
                2
            ),
            (() => CreateAsync(1, [One.Node, Two.Node], One), false, 1),
            (() => TryClaimAsync(0, -1, 5, One), false, 1),
            (() => _table.AssignAsync(_topic, 0, 1, Assignment.Of([One.Node])), false, 1),
            (() => _table.DeleteAsync(other), true, 1),
        ];
        LeadershipChanges read = await _table.ReadChangesAsync(cursor: null);
        Assert.Equal((true, _isEmbedded), (read.IsWhole, read.Cursor is null));
        foreach ((Func<Task> change, bool isWhole, int rows) in _isEmbedded ? [] : steps)
        {
            await change();
            read = await _table.ReadChangesAsync(read.Cursor);
            Assert.Equal((isWhole, rows), (read.IsWhole, read.Rows.Count));
            Assert.Equal(
                (await _table.FindAsync(read.Rows[0].TopicId, read.Rows[0].Partition))!.InSync.Version,
                read.Rows[0].InSync.Version
            );
            await _table.ClaimAsync([new Claim(_topic, 0, new LeaderEpoch(77), new LeaderEpoch(78))], One);
            read = await _table.ReadChangesAsync(read.Cursor);
            Assert.Equal((false, 0), (read.IsWhole, read.Rows.Count));
        }
    }

    [Fact]
    public async Task Changes_MissNoRow_WhileWritersCommitInAnyOrder()
    {
        const int Partitions = 8;
        const int Claims = 25;
        await CreateAsync(Partitions, [One.Node], One);
        (int[] epochs, string? cursor) = (new int[Partitions], null);
        Task writing = Task.WhenAll(
            Enumerable
                .Range(0, Partitions)
                .Select(async partition =>
                {
                    for (int epoch = 0; epoch < Claims; epoch++)
                    {
                        Assert.True(await TryClaimAsync(partition, epoch - 1, epoch, One));
                    }
                })
        );

        for (bool isLast = false; !isLast; )
        {
            isLast = writing.IsCompleted;
            LeadershipChanges read = await _table.ReadChangesAsync(cursor);
            read.Rows.ToList().ForEach(row => epochs[row.Partition] = row.LeaderEpoch.Value);
            cursor = read.Cursor;
        }

        await writing;
        Assert.All(epochs, epoch => Assert.Equal(Claims - 1, epoch));
    }

    [Fact]
    public async Task Create_GivesEachPartitionNodesOfItsOwn()
    {
        await _table.CreateAsync(_topic, 3, [new([One.Node, Two.Node], [One, Two]), new([Two.Node, Twelve.Node], [Two, Twelve])]);

        IReadOnlyList<LeadershipRow> rows = await _table.ReadAsync(_topic);

        Assert.Equal([3, 4], rows.Select(row => row.Partition));
        Assert.Equal(
            [
                [One.Node, Two.Node],
                [Two.Node, Twelve.Node],
            ],
            rows.Select(row => row.Replicas)
        );
        Assert.Equal(
            [
                [One, Two],
                [Two, Twelve],
            ],
            rows.Select(row => row.InSync.Members)
        );
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task Create_TheMostPartitions_MakesThemAll()
    {
        await CreateAsync(StreamCoord.Topics.CreateTopicRequest.PartitionCountMax, [One.Node], One);

        Assert.Equal(StreamCoord.Topics.CreateTopicRequest.PartitionCountMax, (await _table.ReadAsync(_topic)).Count);
    }

    [Fact]
    public async Task ClaimAndDelete_ThousandsOfPartitions_ReachThemAll()
    {
        const int Count = 6_001;
        await CreateAsync(Count, [One.Node], One);

        IReadOnlyList<LeadershipRow> claimed = await _table.ClaimAsync(
            [.. Enumerable.Range(0, Count).Select(partition => new Claim(_topic, partition, LeaderEpoch.Unknown, new LeaderEpoch(0)))],
            One
        );
        await _table.DeleteAsync(_topic);

        Assert.Equal(Count, claimed.Count(row => row.LeaderNode == One.Node));
        Assert.Empty(await _table.ReadAsync(_topic));
    }

    [Fact]
    public async Task Find_WhatIsNotThere_IsNull()
    {
        await CreateAsync(1, [One.Node], One);

        Assert.Null(await _table.FindAsync(_topic, 1));
        Assert.Null(await _table.FindAsync(TopicId.NewId(), 0));
        Assert.NotNull(await _table.FindAsync(_topic, 0));
    }

    [Fact]
    public async Task Claim_WithAStaleEpoch_ChangesNothing_AndShowsTheLeader()
    {
        await CreateAsync(1, [One.Node, Two.Node], One, Two);
        Assert.True(await TryClaimAsync(0, -1, 0, One));

        LeadershipRow row = Assert.Single(await _table.ClaimAsync([NewClaim(0, -1, 7)], Two));

        Assert.Equal(new LeaderEpoch(0), row.LeaderEpoch);
        Assert.Equal(One.Node, row.LeaderNode);
        Assert.Equal(1, row.InSync.Version);
    }

    [Fact]
    public async Task Claim_ByAReplicaOutsideTheInSyncSet_ChangesNothing()
    {
        await CreateAsync(1, [One.Node, Twelve.Node], Twelve);

        Assert.False(await TryClaimAsync(0, -1, 0, One));
        Assert.False(await TryClaimAsync(0, -1, 0, Two));
        Assert.True(await TryClaimAsync(0, -1, 0, Twelve));
    }

    [Fact]
    public async Task Claim_ByANodeWithAnotherDirectory_ChangesNothing()
    {
        await CreateAsync(1, [One.Node], One);

        Assert.False(await TryClaimAsync(0, -1, 0, NewReplica(One.Node.Value)));
    }

    [Fact]
    public async Task Claim_OfWhatIsNotThere_ReturnsTheOthers()
    {
        await CreateAsync(1, [One.Node], One);

        IReadOnlyList<LeadershipRow> rows = await _table.ClaimAsync(
            [NewClaim(1, -1, 0), NewClaim(0, -1, 0), new Claim(TopicId.NewId(), 0, LeaderEpoch.Unknown, new LeaderEpoch(0))],
            One
        );

        Assert.Equal(0, Assert.Single(rows).Partition);
    }

    [Fact]
    public async Task Claim_OfManyAtOnce_HasOneWinnerForEachEpoch()
    {
        const int Partitions = 10;
        ReplicaId[] claimers = [.. Enumerable.Range(1, 8).Select(NewReplica)];
        await CreateAsync(Partitions, [.. claimers.Select(claimer => claimer.Node)], claimers);

        for (int epoch = 0; epoch < 20; epoch++)
        {
            Claim[] claims = [.. Enumerable.Range(0, Partitions).Select(partition => NewClaim(partition, epoch - 1, epoch))];
            IReadOnlyList<LeadershipRow>[] seen = await Task.WhenAll(
                claimers.Select(
                    (claimer, i) =>
                        Task.Run(() =>
                        {
                            var random = new Random(i);
                            return _table.ClaimAsync([.. claims.OrderBy(_ => random.Next())], claimer);
                        })
                )
            );

            for (int partition = 0; partition < Partitions; partition++)
            {
                LeadershipRow[] rows = [.. seen.Select(rows => rows.Single(row => row.Partition == partition))];
                Assert.Single(rows.Select((row, i) => row.LeaderNode == claimers[i].Node), true);
                Assert.All(rows, row => Assert.Equal((rows[0].LeaderNode, epoch), (row.LeaderNode, row.LeaderEpoch.Value)));
                Assert.All(rows, row => Assert.Equal(epoch + 1, row.InSync.Version));
            }
        }
    }

    [Fact]
    public async Task ClaimAndReadAll_TakeThousandsOfRows()
    {
        const int Rows = 5_000;
        await CreateAsync(Rows, [One.Node], One);

        using var trips = new RoundTrips();
        IReadOnlyList<LeadershipRow> before = await _table.ReadAllAsync();
        IReadOnlyList<LeadershipRow> after = await _table.ClaimAsync(
            [.. before.Select(row => new Claim(row.TopicId, row.Partition, row.LeaderEpoch, row.LeaderEpoch.Next()))],
            One
        );

        Assert.Equal((Rows, Rows), (before.Count, after.Count));
        Assert.All(after, row =>
            Assert.Equal((new LeaderEpoch(0), One.Node, 1L), (row.LeaderEpoch, row.LeaderNode!.Value, row.InSync.Version))
        );
        AssertBatched(trips);
    }

    [Fact]
    public async Task ChangeInSync_TakesThousandsOfRows()
    {
        const int Rows = 5_000;
        await CreateAsync(Rows, [One.Node, Two.Node], One, Two);

        using var trips = new RoundTrips();
        IReadOnlyList<LeadershipRow> rows = await _table.ChangeInSyncAsync([
            .. Enumerable.Range(0, Rows).Select(i => new MemberChange(_topic, i, new InSyncChange(LeaderEpoch.Unknown, i % 2, [One]))),
        ]);

        Assert.Equal(Rows, rows.Count);
        Assert.All(rows, row => Assert.Equal(row.Partition % 2 == 0 ? (1, 1L) : (2, 0L), (row.InSync.Members.Count, row.InSync.Version)));
        AssertBatched(trips);
    }

    [Fact]
    public async Task ChangeInSync_OfTheTermAndTheVersion_IsMade()
    {
        await CreateAsync(1, [One.Node, Two.Node], One, Two);
        Assert.True(await TryClaimAsync(0, -1, 0, One));

        LeadershipRow? row = await _table.ChangeInSyncAsync(_topic, 0, new InSyncChange(new LeaderEpoch(0), 1, [One]));

        Assert.Equal([One], row!.InSync.Members);
        Assert.Equal(2, row.InSync.Version);
        Assert.Equal([One], (await _table.FindAsync(_topic, 0))!.InSync.Members);
    }

    [Fact]
    public async Task EligibleReplica_IsElected_AndTheOthersStayEligible()
    {
        LeadershipRow before = await MakeEligibleAsync(Two, Twelve);
        LeadershipRow moved = (
            await _table.AssignAsync(_topic, 0, before.InSync.Version, Assignment.Of([One.Node, Two.Node, Twelve.Node, new NodeId(4)]))
        )!;
        Assert.Equal([Two, Twelve], moved.InSync.Eligible);

        LeadershipRow row = Assert.Single(await _table.ElectEligibleAsync([NewClaim(0, 0, 1) with { Eligible = moved.InSync }], Twelve));

        Assert.Equal((Twelve.Node, 1), (row.LeaderNode, row.LeaderEpoch.Value));
        Assert.Equal([Twelve], row.InSync.Members);
        Assert.Equal([One, Two], row.InSync.Eligible);
        Assert.Equal(moved.InSync.Version + 1, row.InSync.Version);
        Assert.True(await TryClaimAsync(0, 1, 2, Twelve));
        Assert.Equal([One, Two], (await _table.FindAsync(_topic, 0))!.InSync.Eligible);
    }

    [Fact]
    public async Task HowManyReplicasMayLag_SurvivesEveryOtherChange()
    {
        LeadershipRow row = await MakeEligibleAsync(Two, Twelve);
        var change = new InSyncChange(row.LeaderEpoch, row.InSync.Version, [One]) { Eligible = [Two, Twelve], LaggingMax = 1 };
        row = (await _table.ChangeInSyncAsync(_topic, 0, change))!;

        row = (await _table.AssignAsync(_topic, 0, row.InSync.Version, Assignment.Of([Two.Node, One.Node, Twelve.Node])))!;
        await _table.ElectEligibleAsync([NewClaim(0, 0, 1) with { Eligible = row.InSync }], Twelve);
        Assert.True(await TryClaimAsync(0, 1, 2, Twelve));

        InSyncSet stored = LeadershipNews.Of((await _table.FindAsync(_topic, 0))!).ToRow().InSync;
        Assert.Equal([Twelve], stored.Members);
        Assert.Equal(1, stored.LaggingMax);
    }

    [Fact]
    public async Task EligibleReplica_OfAnOlderVersion_IsNotElected()
    {
        LeadershipRow before = await MakeEligibleAsync(Two);
        await _table.ChangeInSyncAsync(_topic, 0, new InSyncChange(before.LeaderEpoch, before.InSync.Version, [One]) { Eligible = [Two] });

        LeadershipRow row = Assert.Single(await _table.ElectEligibleAsync([NewClaim(0, 0, 1) with { Eligible = before.InSync }], Two));

        Assert.Equal((One.Node, 0), (row.LeaderNode, row.LeaderEpoch.Value));
    }

    protected async Task CheckThatEveryWriterOfTheDatabaseIsSeenAsync()
    {
        await CreateAsync(3, [One.Node], One);
        LeadershipChanges read = await _table.ReadChangesAsync(cursor: null);

        // The older of two transactions commits after a read that has seen the newer one.
        await _store.Database!.RunInTransactionAsync(async connection =>
        {
            await connection.ExecuteAsync("UPDATE partition_leadership SET version = 1 WHERE partition = 0");
            Assert.True(await TryClaimAsync(1, -1, 0, One));
            read = await _table.ReadChangesAsync(read.Cursor);
            return Assert.Single(read.Rows, row => row.Partition == 1);
        });
        read = await _table.ReadChangesAsync(read.Cursor);
        Assert.Equal([0], read.Rows.Select(row => row.Partition));

        foreach (string statement in (string[])["TRUNCATE partition_leadership", "ALTER TABLE partition_leadership DISABLE TRIGGER USER"])
        {
            await _store.Database.RunAsync(async connection =>
            {
                await connection.ExecuteAsync(statement);
                return true;
            });
            read = await _table.ReadChangesAsync(read.Cursor);
            Assert.True(read.IsWhole, statement);
        }
        Assert.Null(read.Cursor);
    }

    protected async Task CheckThatAnOlderBuildClearsEligibleReplicasAsync()
    {
        LeadershipRow before = await MakeEligibleAsync(Two);
        await _store.Database!.RunAsync(async connection =>
        {
            await using System.Data.Common.DbCommand command = connection.CreateCommand(
                "UPDATE partition_leadership SET version = version + 1 WHERE topic_id = @topic",
                [("topic", _topic.ToString())]
            );
            return await command.ExecuteNonQueryAsync();
        });

        LeadershipRow after = (await _table.FindAsync(_topic, 0))!;
        LeadershipRow claimed = Assert.Single(
            await _table.ElectEligibleAsync(
                [NewClaim(0, 0, 1) with { Eligible = before.InSync with { Version = after.InSync.Version } }],
                Two
            )
        );

        Assert.Empty(after.InSync.Eligible);
        Assert.Equal(One.Node, claimed.LeaderNode);
        Assert.True(await TryClaimAsync(0, 0, 1, One));
        Assert.Empty((await _table.FindAsync(_topic, 0))!.InSync.Eligible);
    }

    [Theory]
    [InlineData(0, 1)]
    [InlineData(1, 0)]
    public async Task ChangeInSync_ThatIsLate_ChangesNothing_AndShowsTheRow(int epoch, long version)
    {
        await CreateAsync(1, [One.Node, Two.Node], One, Two);
        Assert.True(await TryClaimAsync(0, -1, 1, One));

        LeadershipRow? row = await _table.ChangeInSyncAsync(_topic, 0, new InSyncChange(new LeaderEpoch(epoch), version, [One]));

        Assert.Equal([One, Two], row!.InSync.Members);
        Assert.Equal(1, row.InSync.Version);
    }

    [Fact]
    public async Task Assign_OfTheVersionOnly_IsMade()
    {
        await CreateAsync(1, [One.Node], One);

        LeadershipRow? changed = await _table.AssignAsync(_topic, 0, 0, Assignment.Of([One.Node]).MoveTo([Two.Node]));
        LeadershipRow? late = await _table.AssignAsync(_topic, 0, 0, Assignment.Of([Twelve.Node]));

        Assert.Equal([Two.Node, One.Node], changed!.Replicas);
        Assert.True(changed.Assignment.IsSameAs(new Assignment([Two.Node, One.Node], [Two.Node], [One.Node])));
        Assert.Equal([Two.Node, One.Node], late!.Replicas);
        Assert.Equal((1L, 1L), (changed.InSync.Version, late.InSync.Version));
    }

    [Fact]
    public async Task Change_OfWhatIsNotThere_IsNull()
    {
        Assert.Null(await _table.ChangeInSyncAsync(_topic, 0, new InSyncChange(new LeaderEpoch(0), 0, [One])));
        Assert.Null(await _table.AssignAsync(_topic, 0, 0, Assignment.Of([One.Node])));
    }

    [Fact]
    public async Task Delete_TakesTheTopicsRowsOnly()
    {
        TopicId other = TopicId.NewId();
        await CreateAsync(2, [One.Node], One);
        await _table.CreateAsync(other, 0, [new([One.Node], [One])]);

        await _table.DeleteAsync(_topic);
        await _table.DeleteAsync(_topic);

        Assert.Empty(await _table.ReadAsync(_topic));
        Assert.Single(await _table.ReadAsync(other));
    }

    [Fact]
    public async Task Claims_AfterTheDatabaseIsOpenedAgain_AreStillThere()
    {
        await CreateAsync(1, [One.Node], One);
        await TryClaimAsync(0, -1, 3, One);
        await InitializeAsync();

        Assert.Equal(new LeaderEpoch(3), (await _table.FindAsync(_topic, 0))!.LeaderEpoch);
    }

    // The first node is the leader and the only in-sync replica.
    private async Task<LeadershipRow> MakeEligibleAsync(params ReplicaId[] eligible)
    {
        await CreateAsync(1, [One.Node, Two.Node, Twelve.Node], One, Two, Twelve);
        Assert.True(await TryClaimAsync(0, -1, 0, One));
        return (await _table.ChangeInSyncAsync(_topic, 0, new InSyncChange(new LeaderEpoch(0), 1, [One]) { Eligible = eligible }))!;
    }

    private static ReplicaId NewReplica(int node) => new(new NodeId(node), new Incarnation(Guid.NewGuid()));

    private void AssertBatched(RoundTrips trips)
    {
        if (_store.Database is { } database)
        {
            Assert.InRange(trips.CountOf(database), database.IsBlocking ? 0 : 1, 30);
        }
        else
        {
            Assert.InRange(
                ((QuorumClusterStore)_store.Store)
                    .Member.Committed.State.Tables.Values.SelectMany(rows => rows.Values)
                    .DistinctBy(row => row.Revision)
                    .Count(),
                1,
                30
            );
        }
    }

    private Task CreateAsync(int partitionCount, IReadOnlyList<NodeId> replicas, params ReplicaId[] inSync) =>
        _table.CreateAsync(_topic, 0, [.. Enumerable.Repeat(new PartitionReplicas(replicas, inSync), partitionCount)]);

    private Claim NewClaim(int partition, int expected, int next) =>
        new(_topic, partition, new LeaderEpoch(expected), new LeaderEpoch(next));

    private async Task<bool> TryClaimAsync(int partition, int expected, int next, ReplicaId self)
    {
        LeadershipRow row = Assert.Single(await _table.ClaimAsync([NewClaim(partition, expected, next)], self));
        return row.LeaderEpoch.Value == next && row.LeaderNode == self.Node;
    }
}

public abstract class SqlLeadershipTableTests(IDatabaseSource source) : LeadershipTableTests(source)
{
    [Fact]
    public Task EligibleReplicas_AreCleared_ByABuildThatDoesNotKnowThem() => CheckThatAnOlderBuildClearsEligibleReplicasAsync();
}

public sealed class QuorumLeadershipTableTests() : LeadershipTableTests(null);

public sealed class SqliteLeadershipTableTests() : SqlLeadershipTableTests(new SqliteFile());

public sealed class PostgreSqlLeadershipTableTests(PostgreSqlServer server) : SqlLeadershipTableTests(new PostgreSqlDatabase(server))
{
    [Fact]
    public Task Changes_IncludeThoseOfAnyWriter_OrElseAllRows() => CheckThatEveryWriterOfTheDatabaseIsSeenAsync();
}
