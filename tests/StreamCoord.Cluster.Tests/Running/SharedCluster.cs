using System.Text;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Databases;

namespace StreamCoord.Cluster.Tests.Running;

/// <summary>
/// A cluster with a partitionable network. Tests use it sequentially, each with its own topics and znodes. It is replaced after a failed
/// test. Not thread-safe.
/// </summary>
public sealed class SharedCluster(PostgreSqlServer server) : IAsyncLifetime
{
    private const string Administrator = "admin:a-long-password";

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
        bool isNew = _cluster is null;
        _cluster ??= await TestCluster.StartWithNetworkAsync(
            server,
            kind,
            // As on a quorum. Later tests wipe disks, which would lose the topics that earlier ones have created with one replica.
            "--StreamCoord:Topics:DefaultReplicationFactor=3",
            "--StreamCoord:Authorization:Enabled=true",
            "--StreamCoord:Authorization:AllowIfNoAcl=true",
            "--StreamCoord:Authorization:SuperUsers=User:admin",
            $"--StreamCoord:Kafka:SaslUsers={Administrator}",
            "--StreamCoord:Orleans:TrustNetwork=true"
        );
        try
        {
            await _cluster.AwaitWholeAsync();
            await (isNew ? OpenAsync(_cluster) : Task.CompletedTask);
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

    // The tests administer the cluster without a login. They cannot be super users, because some check that an ACL denies them.
    private static async Task OpenAsync(TestCluster cluster)
    {
        const string Grant = """
            {"resource_type":"CLUSTER","resource_name":"kafka-cluster","pattern_type":"LITERAL",
             "principal":"User:*","host":"*","operation":"ALL","permission":"ALLOW"}
            """;
        string path = $"{await cluster.FindClusterPathAsync()}/acls";
        await Poll.UntilAsync(async () =>
        {
            using var request = new HttpRequestMessage(HttpMethod.Post, path);
            request.Content = new StringContent(Grant, null, "application/json");
            request.Headers.Authorization = new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes(Administrator)));
            using HttpResponseMessage response = await cluster.Nodes[0].Http!.SendAsync(request, TestContext.Current.CancellationToken);
            return response.IsSuccessStatusCode;
        });
        foreach (ClusterNode node in cluster.Nodes)
        {
            await TestCluster.AwaitAnswerAsync(node, "/v1/diagnostics", "");
        }
    }
}
