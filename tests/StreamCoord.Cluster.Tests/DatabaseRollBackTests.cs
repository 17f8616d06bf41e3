using StreamCoord.Cluster.Tests.Running;

namespace StreamCoord.Cluster.Tests;

/// <summary>The main case of <see cref="RollBackTests"/> over PostgreSQL, where the restored silo can start without the others.</summary>
[Collection(nameof(OneDatabaseCluster))]
[Store(StoreKind.PostgreSql)]
public sealed class DatabaseRollBackTests(SharedCluster shared)
{
    [Fact]
    public Task ARestoredLeader_ThatStartsFirst_LosesNothingAndIsRefilled() => RollBackTests.RunAsync(shared, StoreKind.PostgreSql);
}
