using System.Text.RegularExpressions;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using StreamCoord.Client.Discovery;
using StreamCoord.Client.Recipes;
using StreamCoord.Client.Tests.Clusters;
using StreamCoord.Groups;
using StreamCoord.Partitions;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.InProcess;
using StreamCoord.TestSupport.Processes;
using StreamCoord.TestSupport.Security;
using StreamCoord.ZNodes;

#pragma warning disable xUnit1051, CA2016 // The examples are app code and have no test cancellation token.

namespace StreamCoord.Client.Tests.Docs;

/// <summary>Runs the examples of docs/client.md and checks that the page matches the test code.</summary>
public sealed partial class ClientPageTests(OutsideFixture outside)
{
    private const string Page = "docs/client.md";
    private const string Here = "tests/StreamCoord.Client.Tests/Docs/ClientPageTests.cs";

    private readonly TaskCompletionSource<(string?, string?)> _billed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    // Blocks the second bill until the consumer stops, so that records remain for the next member.
    private readonly TaskCompletionSource _stopped = new(TaskCreationOptions.RunContinuationsAsynchronously);

    [Fact]
    public void EveryExample_MatchesTheTestCode()
    {
        string[] examples =
        [
            .. Example().Matches(File.ReadAllText(RepositoryFiles.PathOf(Page))).Select(match => Folded(match.Groups[1].Value)),
        ];
        string here = Folded(File.ReadAllText(RepositoryFiles.PathOf(Here)));
        Assert.Equal(12, examples.Length);
        Assert.All(examples, example => Assert.Contains(example, here));
    }

    [Fact]
    public async Task EveryExample_Runs()
    {
        (string gateway, string clusterId) = (
            await ClientHost.GatewayAsync(outside.DataDirectory),
            await ClientHost.ClusterIdAsync(outside.Silo)
        );
        HostApplicationBuilder builder = Host.CreateApplicationBuilder();
        builder.Services.AddStreamCoordClient(options =>
        {
            options.Gateways = [gateway]; // Orleans:GatewayEndpoint of one or more silos
            options.ClusterId = clusterId; // optional: refuses any other cluster
        });
        using IHost host = builder.Build();
        await host.StartAsync();
        var client = host.Services.GetRequiredService<StreamCoordClient>();

        await AdministerAsync(client);
        await SendAsync(client);
        await using (Consumer member = await ReadAsync(client))
        {
            await TransactAsync(client, member);
        }
        await CoordinateAsync(client);
        await DiscoverAsync(client);
        await ConfigureAsync(client, gateway, clusterId);
        Assert.Equal(["3 euros", "2 euros"], await client.ReadValuesAsync("invoices", 2, isolation: IsolationLevel.ReadCommitted));
        await host.StopAsync();
    }

    [Fact]
    public async Task TheExampleWithTls_Runs()
    {
        using var directory = new TemporaryDirectory();
        using var authority = new TestAuthority();
        (string authorities, string certificate, string key, string password) = (
            directory.Combine("ca.pem"),
            directory.Combine("silo.pem"),
            directory.Combine("silo.key"),
            "secret"
        );
        await File.WriteAllTextAsync(authorities, authority.Pem);
        authority.Issue("CN=silo", certificate, key).Dispose();
        await using ITestSilo silo = await InProcessSilo.StartAsync(
            directory.Combine("data"),
            "--StreamCoord:Orleans:Security=Ssl",
            $"--StreamCoord:Tls:CertificatePath={certificate}",
            $"--StreamCoord:Tls:KeyPath={key}",
            "--StreamCoord:Authorization:Enabled=true",
            "--StreamCoord:Authorization:AllowIfNoAcl=false",
            $"--StreamCoord:Kafka:SaslUsers=alice:{password}"
        );
        string gateway = silo.Gateway;
        HostApplicationBuilder builder = Host.CreateApplicationBuilder();
        builder.Services.AddStreamCoordClient(options =>
        {
            options.Gateways = [gateway];
            options.Security = new ClientSecurityOptions
            {
                CaPath = authorities,
                User = "alice",
                Password = password,
            };
        });
        using IHost host = builder.Build();
        await host.StartAsync();
        StreamCoordClient client = host.Client();

        await using ZNodeSession session = await client.OpenSessionAsync();
        await session.CreateAsync("/alices");
        StreamCoordException refused = await Assert.ThrowsAsync<StreamCoordException>(() => client.Topics.CreateAsync("orders"));

        Assert.Equal(ErrorCode.TopicAuthorizationFailed, refused.Code);
        await host.StopAsync();
    }

    private static async Task AdministerAsync(StreamCoordClient client)
    {
        await client.Topics.CreateAsync("orders", partitionCount: 6);
        IReadOnlyList<FetchedOffset> committed = await client.Groups.ListOffsetsAsync("billing");
        ClusterDescription cluster = await client.Cluster.DescribeAsync();

        Assert.Empty(committed);
        Assert.Single(cluster.Brokers);
    }

    private static async Task SendAsync(StreamCoordClient client)
    {
        await using Producer producer = client.CreateProducer();
        DeliveryReport report = await producer.ProduceAsync("orders", OutgoingRecord.Of("customer 7", "2 apples"));
        Console.WriteLine($"{report.Partition} at {report.Offset}");

        List<Delivery> deliveries = [];
        for (int i = 0; i < 10_000; i++)
        {
            deliveries.Add(await producer.SendAsync("orders", OutgoingRecord.Of($"customer {i % 50}", $"{i} apples")));
        }
        foreach (Delivery delivery in deliveries)
        {
            await delivery.WaitAsync();
        }
    }

    private async Task<Consumer> ReadAsync(StreamCoordClient client)
    {
        using var enough = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        CancellationToken stop = enough.Token;
        Task reading = Task.Run(
            async () =>
            {
                await using Consumer consumer = client.CreateConsumer(
                    new ConsumerOptions
                    {
                        GroupId = "billing",
                        Topics = ["orders"],
                        OffsetReset = OffsetReset.Earliest,
                    }
                );
                await foreach (ConsumedRecord record in consumer.ReadAsync(stop))
                {
                    await BillAsync(record.KeyText, record.ValueText);
                }
            },
            stop
        );
        Assert.StartsWith("customer ", (await _billed.Task).Item1);
        await enough.CancelAsync();
        _stopped.SetResult();
        await reading.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Consumer next = client.CreateConsumer(
            new ConsumerOptions
            {
                GroupId = "billing",
                Topics = ["orders"],
                OffsetReset = OffsetReset.Earliest,
                CommitsItself = false,
            }
        );
        await next.TakeAsync(1);
        return next;
    }

    private static async Task TransactAsync(StreamCoordClient client, Consumer consumer)
    {
        await using Producer producer = client.CreateProducer(new ProducerOptions { TransactionalId = "billing-1" });
        await using ProducerTransaction transaction = await producer.BeginTransactionAsync();
        await producer.SendAsync("invoices", OutgoingRecord.Of("customer 7", "3 euros"));
        await transaction.SendOffsetsAsync(consumer.GroupMetadata, consumer.Positions);
        await transaction.CommitAsync();
        await SellAsync(client, producer);
    }

    private static async Task SellAsync(StreamCoordClient client, Producer producer)
    {
        await using ZNodeSession session = await client.OpenSessionAsync();
        await session.EnsurePathAsync("/stock/apples");
        for (int i = 0; i < 3; i++)
        {
            await session.SetAsync("/stock/apples", "6");
        }
        await using ProducerTransaction sale = await producer.BeginTransactionAsync();
        await producer.SendAsync("invoices", OutgoingRecord.Of("customer 7", "2 euros"));
        await sale.CommitAsync(session, [new SetDataOperation("/stock/apples", "5"u8.ToArray(), ExpectedVersion: 3)]);
        Assert.Equal("5", (await session.GetAsync("/stock/apples")).Text);
    }

    private static async Task WatchAsync(StreamCoordClient client, CancellationToken stop)
    {
        await using ZNodeSession session = await client.OpenSessionAsync();
        await session.EnsurePathAsync("/app/config");
        await using ZNodeWatch watch = await session.WatchAsync("/app", isRecursive: true);
        await session.SetAsync("/app/config", "colour=blue");
        await session.CreateAsync("/app/worker-", mode: CreateMode.EphemeralSequential);
        await foreach (WatchEvent change in watch.ReadAsync(stop))
        {
            Console.WriteLine($"{change.Type} {change.Path} in {change.Zxid}");
        }
    }

    private static async Task CoordinateAsync(StreamCoordClient client)
    {
        await using ZNodeSession session = await client.OpenSessionAsync();
        await session.EnsurePathAsync("/app");
        await using ZNodeWatch done = await session.WatchAsync("/app", isRecursive: true);
        using var enough = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        Task watching = WatchAsync(client, enough.Token);
        await foreach (WatchEvent change in done.ReadAsync(TestContext.Current.CancellationToken))
        {
            if (change.Path.StartsWith("/app/worker-", StringComparison.Ordinal))
            {
                break;
            }
        }
        await enough.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => watching);

        var mutex = new DistributedLock(session, "/locks/report", identifier: "host 7");
        await using (LockHold hold = await mutex.AcquireAsync())
        {
            await WriteReportAsync(hold.FencingToken, hold.Lost);
        }
        await FenceAsync(client, mutex);
    }

    private static async Task FenceAsync(StreamCoordClient client, DistributedLock mutex)
    {
        await using Producer producer = client.CreateProducer();
        await client.Topics.CreateAsync(
            "reports",
            configs: new Dictionary<string, string> { ["streamcoord.fence.path"] = "/locks/report" }
        );
        await using LockHold hold = await mutex.AcquireAsync();
        await producer.ProduceAsync("reports", OutgoingRecord.Of("apples", "7 sold") with { Headers = new[] { hold.FenceHeader } });
    }

    private static async Task DiscoverAsync(StreamCoordClient client)
    {
        var discovery = new ServiceDiscovery(client);
        await using ServiceRegistration own = await discovery.RegisterAsync(new ServiceInstance("mail", "10.0.0.1", 2525));
        await using ServiceFinder mails = await discovery.FindAsync("mail", SelectionStrategy.RoundRobin);
        ServiceInstance? instance = mails.Pick();
        Assert.Equal(own.Instance.Id, instance?.Id);
    }

    private static async Task ConfigureAsync(StreamCoordClient client, string gateway, string clusterId)
    {
        await using ZNodeSession session = await client.OpenSessionAsync();
        await session.EnsurePathAsync("/shop/config/Smtp/Host");
        await session.SetAsync("/shop/config/Smtp/Host", "mail.example");
        HostApplicationBuilder builder = Host.CreateApplicationBuilder();
        builder.Services.AddStreamCoordClient(options => (options.Gateways, options.ClusterId) = ([gateway], clusterId));
        builder.AddZNodeConfiguration("/shop/config"); // after AddStreamCoordClient
        using IHost host = builder.Build();
        await host.StartAsync();
        Assert.Equal("mail.example", builder.Configuration["Smtp:Host"]);
        await host.StopAsync();
    }

    private static Task WriteReportAsync(Zxid token, CancellationToken lost)
    {
        Assert.True(token > Zxid.Zero && !lost.IsCancellationRequested);
        return Task.CompletedTask;
    }

    private Task BillAsync(string? key, string? value)
    {
        return _billed.TrySetResult((key, value)) ? Task.CompletedTask : _stopped.Task;
    }

    // Collapses white space, so that indentation and line breaks do not matter.
    private static string Folded(string code) => Blanks().Replace(code, "");

    // Leaves out the complete program, which PageProgramTests compiles.
    [GeneratedRegex("```csharp\n(?!using [A-Z][A-Za-z.]*;)(.*?)```", RegexOptions.Singleline)]
    private static partial Regex Example();

    [GeneratedRegex(@"\s+")]
    private static partial Regex Blanks();
}
