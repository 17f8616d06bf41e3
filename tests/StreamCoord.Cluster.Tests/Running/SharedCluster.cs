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
        }
    }

    /// <summary>Runs a test on the cluster.</summary>
    internal async Task RunAsync(Func<TestCluster, Task> test)
    {
        _cluster ??= await TestCluster.StartWithNetworkAsync(
            server,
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
            await _cluster.DisposeAsync();
            _cluster = null;
            throw;
        }
    }
}
