using StreamCoord.TestSupport.Databases;

namespace StreamCoord.Cluster.Tests.Running;

/// <summary>
/// A cluster with a partitionable network. Tests use it sequentially, each with its own topics and znodes. It is replaced after a failed
/// test. Not thread-safe.
/// </summary>
public sealed class SharedCluster(PostgreSqlServer server) : IAsyncLifetime
{
    private TestCluster? _cluster;

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        if (_cluster is not null)
        {
            await _cluster.DisposeAsync();
            _cluster = null;
        }
    }

    /// <summary>Runs a test that works with either store. The default is the quorum.</summary>
    internal Task RunAsync(Func<TestCluster, Task> test) => RunAsync(TestCluster.SelectedStore ?? StoreKind.Quorum, test);

    /// <summary>Runs a test on a cluster with the given store.</summary>
    internal async Task RunAsync(StoreKind kind, Func<TestCluster, Task> test)
    {
        if (_cluster?.Kind != kind)
        {
            await DisposeAsync();
        }
        _cluster ??= await TestCluster.StartWithNetworkAsync(
            server,
            kind,
            // As on a quorum. Later tests wipe disks, which would lose the topics that earlier ones have created with one replica.
            "--StreamCoord:Topics:DefaultReplicationFactor=3",
            "--StreamCoord:Authorization:Enabled=true",
            "--StreamCoord:Orleans:TrustNetwork=true"
        );
        try
        {
            await _cluster.AwaitWholeAsync();
            await test(_cluster);
            foreach (ClusterNode node in _cluster.Nodes)
            {
                TestContext.Current.TestOutputHelper?.WriteLine(node.TakeEvents());
            }
        }
        catch
        {
            _cluster.PrintLogs();
            await _cluster.PrintRowsAsync();
            await _cluster.PrintProblemsAsync();
            await DisposeAsync();
            throw;
        }
    }
}
