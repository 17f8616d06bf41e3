using Microsoft.Extensions.Logging.Abstractions;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.QuorumStore;
using StreamCoord.Grains.Tests.Storage;
using StreamCoord.Quorum.State;
using StreamCoord.Replication;
using StreamCoord.TestSupport.Databases;

namespace StreamCoord.Grains.Tests.Cluster;

public sealed class DatabaseMoveTests(PostgreSqlServer server) : IAsyncLifetime
{
    private const string ClusterId = "cluster";

    private static readonly ReplicaId One = new(new NodeId(1), new Incarnation(Guid.NewGuid()));
    private static readonly GrainId Grain = GrainId.Create("pubsubrendezvous", "topics/orders/café");

    private readonly TestStore _sql = new(new PostgreSqlDatabase(server));

    private DatabaseMove Move => new(_sql.Database!, ClusterId);

    public async ValueTask InitializeAsync() => await (await _sql.OpenAsync()).EnterAsync(ClusterId, One);

    public ValueTask DisposeAsync() => _sql.DisposeAsync();

    [Fact]
    public async Task MoveToTheQuorumAndBack_KeepsEpochsAndSubscriptions_AndFencesTheSource()
    {
        var topic = TopicId.NewId();
        var state = new GrainState<StoredThing>(new StoredThing { Count = 7 });
        Orleans.Storage.IGrainStorage inSql = await _sql.StartGrainStorageAsync();
        await inSql.WriteStateAsync("state", Grain, state);
        await _sql.Store.Leadership.CreateAsync(topic, 0, [new([One.Node], [One])]);

        Assert.Empty(await Move.TryFenceAsync());
        await Assert.ThrowsAsync<DatabaseException>(() => _sql.Store.EnterAsync(ClusterId, One));
        await using var moved = new TestStore(null, await Move.ExportAsync());
        var quorum = (QuorumClusterStore)await moved.OpenAsync();
        Orleans.Storage.IGrainStorage inQuorum = await moved.StartGrainStorageAsync();
        await inQuorum.ReadStateAsync("state", Grain, state);
        state.State = new StoredThing { Count = state.State!.Count + 1 };
        await inQuorum.WriteStateAsync("state", Grain, state);
        await quorum.Leadership.ClaimAsync([new Claim(topic, 0, LeaderEpoch.Unknown, new LeaderEpoch(5))], One);

        await Assert.ThrowsAnyAsync<System.Data.Common.DbException>(() =>
            _sql.Store.Leadership.ClaimAsync([new Claim(topic, 0, LeaderEpoch.Unknown, new LeaderEpoch(5))], One)
        );
        Write seal = await Move.CreateSealAsync();
        await Assert.ThrowsAsync<DatabaseException>(() =>
            Move.ImportAsync(Guid.NewGuid(), StoreState.Empty.Apply([seal with { Value = "other" }]))
        );
        await quorum.Member.WriteAsync(_ => [seal]);
        await Assert.ThrowsAnyAsync<System.Data.Common.DbException>(() => quorum.Leadership.DeleteAsync(topic));
        await Task.WhenAll(Enumerable.Range(0, 3).Select(_ => Move.ImportAsync(quorum.Member.Store.Id, quorum.Member.Committed.State)));
        await inSql.ReadStateAsync("state", Grain, state);
        Assert.Equal(8, state.State!.Count);
        Assert.Equal(new LeaderEpoch(5), Assert.Single(await _sql.Store.Leadership.ReadAllAsync()).LeaderEpoch);
        Assert.Equal([One], await _sql.Store.ListDirectoriesAsync());
        Assert.Null(await _sql.Store.EnterAsync(ClusterId, One));
    }

    [Fact]
    public async Task DatabaseInUse_IsNeitherFencedNorOverwritten()
    {
        await using NodeLock running = await NodeLock.TakeAsync(
            _sql.Database!,
            One.Node,
            TimeProvider.System,
            NullLogger<NodeLock>.Instance
        );

        Assert.Equal([1], await Move.TryFenceAsync());
        await Assert.ThrowsAsync<DatabaseException>(() => Move.IsImportedAsync(Guid.NewGuid()));
        await Assert.ThrowsAsync<DatabaseException>(new DatabaseMove(_sql.Database!, "other").TryFenceAsync);
        Assert.Null(await _sql.Store.EnterAsync(ClusterId, One));
    }
}
