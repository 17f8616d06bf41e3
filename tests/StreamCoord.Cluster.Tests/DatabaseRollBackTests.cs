using StreamCoord.Cluster.Tests.Running;

namespace StreamCoord.Cluster.Tests;

/// <summary>The main case of <see cref="RollBackTests"/> over PostgreSQL, where the restored silo can start without the others.</summary>
[Collection(nameof(OneDatabaseCluster))]
[Store(StoreKind.PostgreSql)]
public sealed class DatabaseRollBackTests(SharedCluster shared)
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task ARestoredLeader_ThatStartsFirst_LosesNothingAndIsRefilled(bool isMajority) =>
        RollBackTests.RunAsync(shared, StoreKind.PostgreSql, isMajority);
}
