using Microsoft.Extensions.Diagnostics.HealthChecks;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Databases;

namespace StreamCoord.Hosting.Tests;

[Trait("Category", "Long")]
public sealed class EmbeddedClusterTests
{
    [Fact(Timeout = 90_000)]
    public async Task ThreeNodes_FailOver_WhenOneFailsOrItsSiloStops()
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        using var data = new TemporaryDirectory();
        await using var postgres = new PostgreSqlServer();
        string database = await postgres.CreateDatabaseAsync(
            Directory.GetFiles(RepositoryFiles.PathOf("db/postgresql"), "*.sql").Order().Select(File.ReadAllText)
        );
        var bug = new TaskCompletionSource();
        await using OrleansApp plain = await OrleansApp.StartAsync(data: null);
        await using OrleansApp first = await StartAsync(1, bug.Task);
        await using OrleansApp second = await StartAsync(2);
        await using OrleansApp third = await StartAsync(3);
        await Poll.UntilAsync(async () => (await third.Client.Cluster.DescribeAsync(token)).Brokers.Count == 3);
        await third.Client.Topics.CreateAsync("orders", 3, 3, cancellationToken: token);
        await third.ProduceAsync("a", partitions: 3);
        using var api = new HttpClient { BaseAddress = (await third.Status.Ready).HttpAddress };
        // The app's silo that hosts no node must not hold up the balancer.
        await Poll.ForAsync(
            () => api.GetStringAsync("/v1/balance/plan", token),
            plan => !plan.Contains("Nothing moves", StringComparison.Ordinal)
        );

        bug.SetResult();
        await first.Status.Stopped;
        await second.ProduceAsync("b", partitions: 3);
        await first.AssertAppServesAsync(HealthStatus.Unhealthy);

        await using (OrleansApp again = await StartAsync(1))
        {
            await again.ProduceAsync("c", partitions: 3);
        }
        await second.ProduceAsync("d", partitions: 3);
        Assert.Equal("aaabbbcccddd", await third.ConsumeAsync(12));

        async Task<OrleansApp> StartAsync(int node, Task? failure = null)
        {
            OrleansApp app = await OrleansApp.StartAsync(
                data.Combine($"{node}"),
                options =>
                {
                    options.Settings["NodeId"] = $"{node}";
                    options.Settings["Cluster:ConnectionString"] = database;
                    options.ConfigureServices = failure is null ? null : ThrowingService.After(failure);
                },
                plain
            );
            using var http = new HttpClient { BaseAddress = (await app.Status.Ready).HttpAddress };
            await Poll.UntilAsync(async () => (await http.GetAsync("/health/in-sync", token)).IsSuccessStatusCode);
            return app;
        }
    }
}
