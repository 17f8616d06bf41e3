using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.QuorumStore;
using StreamCoord.Grains.Tests.Storage;
using StreamCoord.Replication;
using StreamCoord.TestSupport.Databases;

namespace StreamCoord.Grains.Tests.Cluster;

public abstract class FinalLogTableTests(IDatabaseSource? source)
{
    [Fact]
    public async Task ALateWriteOfAnEarlierProcess_HasNoEffect()
    {
        await using var store = new TestStore(source);
        await store.OpenAsync();
        var replica = new ReplicaId(new NodeId(1), new Incarnation(Guid.NewGuid()));
        (IFinalLogTable earlier, IFinalLogTable later) = (NewTable(), NewTable());
        await earlier.ClaimAsync(replica);
        await later.ClaimAsync(replica);

        await earlier.WriteAsync(replica, [1]);
        Assert.Empty(Assert.Single(await later.ReadAsync()).Ends);

        await later.WriteAsync(replica, [2]);
        Assert.Equal([2], Assert.Single(await later.ReadAsync(), row => row.Replica == replica).Ends);

        IFinalLogTable NewTable() =>
            store.Database is { } database
                ? new SqlFinalLogTable(database)
                : new QuorumFinalLogTable(((QuorumClusterStore)store.Store).Member);
    }
}

public sealed class PostgreSqlFinalLogTableTests(PostgreSqlServer server) : FinalLogTableTests(new PostgreSqlDatabase(server));

public sealed class QuorumFinalLogTableTests() : FinalLogTableTests(null);
