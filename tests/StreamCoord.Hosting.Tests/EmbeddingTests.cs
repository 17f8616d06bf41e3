using System.Net;
using System.Net.Sockets;
using System.Text;
using Confluent.Kafka;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Orleans.Streams;
using StreamCoord.Client;
using StreamCoord.Conformance.Tests.Kafka;
using StreamCoord.Logins;
using StreamCoord.Partitions;
using StreamCoord.Server;
using StreamCoord.TestSupport;
using StreamCoord.Topics;

namespace StreamCoord.Hosting.Tests;

public sealed class EmbeddingTests : IDisposable
{
    private const int LimitSeconds = 60;

    private readonly TemporaryDirectory _data = new();

    public void Dispose() => _data.Dispose();

    [Fact]
    public async Task TheAppsStreamProvider_IsNotReplacedByTheBuiltInOneOfTheSameName()
    {
        await using OrleansApp app = await OrleansApp.StartAsync(_data.Path, hasPubSub: true, extend: silo =>
            silo.AddMemoryStreams("znodes")
        );
        IAsyncStream<string> stream = app.Services.GetRequiredKeyedService<IStreamProvider>("znodes").GetStream<string>("shop", "1");
        string? received = null;
        await stream.SubscribeAsync((string text, StreamSequenceToken? _) => Task.FromResult(received = text));

        await stream.OnNextAsync("hello");

        await Poll.UntilAsync(() => received == "hello");
        await app.Status.Ready;
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task Secure_ClosesTheListeners_ButNotTheAppsOwnClient()
    {
        CancellationToken stop = TestContext.Current.CancellationToken;
        await using OrleansApp app = await OrleansApp.StartAsync(_data.Path, options =>
            options.Settings["Security:Enabled"] = options.Settings["Orleans:TrustNetwork"] = "true"
        );
        Uri address = (await app.Status.Ready).HttpAddress;
        using var handler = new SocketsHttpHandler { SslOptions = CertificateTrust.Load(_data.Combine("security/ca.pem")).Apply(new()) };
        using var http = new HttpClient(handler) { BaseAddress = address };

        await app.Client.Topics.CreateAsync("orders", 1, cancellationToken: stop);

        Assert.Equal(HttpStatusCode.Unauthorized, (await http.GetAsync("/topics", stop)).StatusCode);
        string password = (await File.ReadAllTextAsync(_data.Combine("security/admin.password"), stop)).Trim();
        http.DefaultRequestHeaders.Authorization = new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"admin:{password}")));
        Assert.Contains("orders", await http.GetStringAsync("/topics", stop), StringComparison.Ordinal);
        Assert.Contains($"{app.Endpoint}", await http.GetStringAsync("/v1/security", stop), StringComparison.Ordinal);
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task ATable_IsWrittenAndServed()
    {
        CancellationToken stop = TestContext.Current.CancellationToken;
        await using OrleansApp app = await OrleansApp.StartAsync(_data.Path, options => options.Settings["Tables:FreshWaitMs"] = "60000");
        using var http = new HttpClient { BaseAddress = (await app.Status.Ready).HttpAddress };
        Dictionary<string, string> configs = new() { ["streamcoord.table"] = "append" };
        await app.Client.Topics.CreateAsync("orders", 3, configs: configs, cancellationToken: stop);

        await app.ProduceAsync("a", partitions: 3);

        string table = await http.GetStringAsync("/iceberg/v1/namespaces/default/tables/orders", stop);
        Assert.Contains("\"total-records\":\"3\"", table, StringComparison.Ordinal);
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task TheMetricsOfKafkaClients_GoToTheAppsCollector_AndAreListed()
    {
        CancellationToken stop = TestContext.Current.CancellationToken;
        await using MockCollector collector = await MockCollector.StartAsync("grpc");
        await using OrleansApp app = await OrleansApp.StartAsync(_data.Path, extend: silo =>
            collector.Settings.ToList().ForEach(setting => silo.Configuration[setting.Key] = setting.Value)
        );
        StreamCoordAddresses addresses = await app.Status.Ready;
        using var http = new HttpClient { BaseAddress = addresses.HttpAddress };
        string[] metrics = ["*"];
        (await http.PutAsJsonAsync("/v1/client-subscriptions/all", new { metrics, interval_ms = 100 }, stop)).EnsureSuccessStatusCode();

        var config = new ProducerConfig { BootstrapServers = addresses.BootstrapServers, ClientId = "shop" };
        using IProducer<Null, Null> producer = new ProducerBuilder<Null, Null>(config).Build();
        await producer.ProduceAsync("orders", new Message<Null, Null>(), stop);

        await Poll.UntilAsync(() => collector.Has("org.apache.kafka.producer.", ("client_id", "shop")));
        Assert.Contains("\"client_id\":\"shop\"", await http.GetStringAsync("/v1/clients", stop), StringComparison.Ordinal);
    }

    [TimedFact(LimitSeconds)]
    public async Task OneSilo_ServesBesideTheApp_AndKeepsRecordsOverARestart()
    {
        string data = _data.Combine("new");
        await using (OrleansApp first = await OrleansApp.StartAsync(data))
        {
            await first.Client.Topics.CreateAsync("orders", cancellationToken: TestContext.Current.CancellationToken);
            await first.ProduceAsync("a");
        }
        await using OrleansApp app = await OrleansApp.StartAsync(data);
        await app.ProduceAsync("b");

        Assert.Equal("ab", await app.ConsumeAsync(2));
        await app.AssertAppServesAsync(HealthStatus.Healthy);
        Assert.Same(TimeProvider.System, app.Services.GetRequiredService<TimeProvider>());
        Assert.True(OperatingSystem.IsWindows() || (int)File.GetUnixFileMode(data) == 0b111_000_000);
        StreamCoordAddresses addresses = await app.Status.Ready;
        using var http = new HttpClient { BaseAddress = addresses.HttpAddress };
        Assert.Contains("orders", await http.GetStringAsync("/topics", TestContext.Current.CancellationToken), StringComparison.Ordinal);
        using var zooKeeper = new TcpClient();
        await zooKeeper.ConnectAsync(IPEndPoint.Parse(addresses.ZooKeeperConnectionString), TestContext.Current.CancellationToken);
        await zooKeeper.Client.SendAsync("srvr"u8.ToArray(), TestContext.Current.CancellationToken);
        using var reply = new StreamReader(zooKeeper.GetStream());
        Assert.Contains("Mode: standalone", await reply.ReadToEndAsync(TestContext.Current.CancellationToken), StringComparison.Ordinal);
    }

    [TimedFact(LimitSeconds)]
    public async Task OutsideClient_UsesTheAppsGateway()
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        await using OrleansApp app = await OrleansApp.StartAsync(_data.Path, hasGateway: true);
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration["ConnectionStrings:streams"] =
            $"{app.Services.GetRequiredService<ILocalSiloDetails>().GatewayAddress!.Endpoint}";
        builder.AddStreamCoordClient("streams");
        using IHost outside = builder.Build();
        await outside.StartAsync(token);
        var client = outside.Services.GetRequiredService<StreamCoordClient>();
        await client.Topics.CreateAsync("orders", cancellationToken: token);

        await using (Producer producer = client.CreateProducer(new ProducerOptions { TransactionalId = "shop" }))
        {
            ProducerTransaction transaction = await producer.BeginTransactionAsync(token);
            await producer.ProduceAsync("orders", OutgoingRecord.Of(null, "a"), token);
            await transaction.CommitAsync(token);
        }

        Assert.Equal("a", await app.ConsumeAsync(1));
        Assert.Equal("a", (await client.Queue("orders").ConsumeAsync("workers", null, token).FirstAsync(token)).Record.ValueText);
        await outside.StopAsync(token);
    }

    [TimedFact(LimitSeconds)]
    public async Task OutsideClient_CallsTheAppsGrains_ButNotWhatOnlySilosMay()
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        await using OrleansApp app = await OrleansApp.StartAsync(_data.Path, hasGateway: true);
        await app.ProduceAsync("a");
        int gateway = app.Services.GetRequiredService<ILocalSiloDetails>().GatewayAddress!.Endpoint.Port;
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        using IHost outside = builder.UseOrleansClient(client => client.UseLocalhostClustering(gateway, "shop", "shop")).Build();
        await outside.StartAsync(token);
        var grains = outside.Services.GetRequiredService<IGrainFactory>();
        TopicId id = (await grains.GetGrain<ITopicGrain>("orders").Describe()).Topic!.TopicId;

        await Assert.ThrowsAsync<UnauthorizedAccessException>(() => grains.GetGrain<IPartitionGrain>("orders/0").Remove(id));

        Assert.Equal("hello", await grains.GetGrain<IAppGrain>("a").Greet());
        Assert.Equal("a", await app.ConsumeAsync(1));
        await outside.StopAsync(token);
    }

    [TimedFact(LimitSeconds)]
    public async Task PortOrDirectoryInUse_LeavesTheAppRunning()
    {
        await using StreamCoordServer other = await StreamCoordServer.StartAsync(null, TestContext.Current.CancellationToken);
        await using OrleansApp port = await OrleansApp.StartAsync(_data.Path, options =>
            options.Settings["Kafka:Endpoint"] = other.BootstrapServers
        );
        await using OrleansApp directory = await OrleansApp.StartAsync(other.DataDirectory);

        await port.AssertRefusedAsync($"{other.BootstrapServers}, is in use");
        await directory.AssertRefusedAsync(other.DataDirectory);
        await AssertEveryCallFailsAsync(port.Client, "is in use");
        IAppGrain grain = port.Services.GetRequiredService<IGrainFactory>().GetGrain<IAppGrain>("producer");
        Assert.Contains("is in use", await grain.TryProduce(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Orleans:Security", "Ssl", "does not apply")]
    [InlineData("Authorization:Enabled", "true", "Orleans:TrustNetwork")]
    [InlineData("Kafka:Endpoint", "192.0.2.1:0", "set Security:Enabled to true or false")]
    [InlineData("Kafka:Endpont", "x", "There is no option")]
    public async Task WrongOption_LeavesTheAppRunning(string key, string value, string reason)
    {
        await using OrleansApp app = await OrleansApp.StartAsync(_data.Path, options => options.Settings[key] = value);

        await app.AssertRefusedAsync(reason);
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task AnAppsKeyThatSeemsToSecureIt_StopsTheFirstStart_AndIsAProblemLater()
    {
        await using (OrleansApp first = await OrleansApp.StartAsync(_data.Path, extend: SetKey))
        {
            await first.AssertRefusedAsync("does not secure StreamCoord");
        }
        await using (
            OrleansApp meant = await OrleansApp.StartAsync(
                _data.Path,
                options => options.Settings["Authorization:Enabled"] = "false",
                extend: SetKey
            )
        )
        {
            await meant.Status.Ready;
        }

        await using OrleansApp later = await OrleansApp.StartAsync(_data.Path, extend: SetKey);

        using var http = new HttpClient { BaseAddress = (await later.Status.Ready).HttpAddress };
        await Poll.ForAsync(
            () => http.GetStringAsync("/health/problems", TestContext.Current.CancellationToken),
            listed => listed.Contains("does not secure StreamCoord", StringComparison.Ordinal)
        );

        static void SetKey(ISiloBuilder silo) => silo.Configuration["Authorization:Enabled"] = "true";
    }

    [TimedFact(LimitSeconds)]
    public async Task AMisspeltRoot_IsRefused_ButTheAppsOwnKeysAreNot()
    {
        await using OrleansApp app = await OrleansApp.StartAsync(_data.Path, extend: silo =>
        {
            silo.Configuration["OAuth:ClientId"] = silo.Configuration["Topics:AutoCreate"] = "the app's";
            silo.Configuration["Stream_Coord:Authorization:Enabled"] = "true";
        });

        await app.AssertRefusedAsync("Stream_Coord:Authorization:Enabled in the app's configuration is not an option");
        Assert.Empty(Directory.GetFileSystemEntries(_data.Path));
    }

    [TimedFact(LimitSeconds)]
    public async Task FailureDuringStartup_LeavesTheAppRunning()
    {
        await using OrleansApp app = await OrleansApp.StartAsync(_data.Path, options =>
            options.ConfigureServices = services => services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>, ThrowingStage>()
        );

        await app.AssertRefusedAsync(ThrowingService.Reason).WaitAsync(TestContext.Current.CancellationToken);
    }

    [TimedTheory(LimitSeconds)]
    [InlineData(false)]
    [InlineData(true)]
    public async Task ThrowingService_StopsOnlyStreamCoord(bool inTimer)
    {
        var bug = new TaskCompletionSource();
        await using OrleansApp app = await OrleansApp.StartAsync(_data.Path, options =>
            options.ConfigureServices = ThrowingService.After(bug.Task, inTimer)
        );
        await app.ProduceAsync("a");
        await using Producer producer = app.Client.CreateProducer();
        await producer.ProduceAsync("other", OutgoingRecord.Of(null, "a"), TestContext.Current.CancellationToken);

        bug.SetResult();
        await app.Status.Stopped.WaitAsync(TestContext.Current.CancellationToken);

        Assert.Equal(ThrowingService.Reason, app.Status.Failure?.Message);
        var failed = await Assert.ThrowsAsync<DeliveryFailedException>(() =>
            producer.ProduceAsync("other", OutgoingRecord.Of(null, "b"), TestContext.Current.CancellationToken).AsTask()
        );
        Assert.Equal((false, false), (failed.MayBeWritten, failed.IsRetriable));
        Assert.Contains(ThrowingService.Reason, failed.Message, StringComparison.Ordinal);
        await app.AssertAppServesAsync(HealthStatus.Unhealthy);
        await using OrleansApp successor = await OrleansApp.StartAsync(_data.Path, primary: app);
        Assert.Equal("a", await successor.ConsumeAsync(1));
    }

    [TimedFact(LimitSeconds)]
    public async Task SecondSiloWithoutADatabase_IsRefused_AndGetsNoWork()
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        await using OrleansApp first = await OrleansApp.StartAsync(_data.Combine("1"), hasPubSub: true);
        await first.ProduceAsync("a");
        await using OrleansApp second = await OrleansApp.StartAsync(_data.Combine("2"), primary: first, hasPubSub: true);

        await second.AssertRefusedAsync("StreamCoord:Cluster:ConnectionString");

        await Task.WhenAll(Enumerable.Range(0, 10).Select(topic => first.Client.Topics.CreateAsync($"t{topic}", cancellationToken: token)));
        await first.ProduceAsync("b");
        Assert.Equal("ab", await first.ConsumeAsync(2));
        IAppGrain subscriber = second.Services.GetRequiredService<IGrainFactory>().GetGrain<IAppGrain>("subscriber");
        await subscriber.Subscribe();
        await using ZNodeSession session = await first.Client.OpenSessionAsync(cancellationToken: token);
        await session.EnsurePathAsync("/changed", token);
        await Poll.UntilAsync(async () =>
        {
            await session.SetAsync("/changed", new byte[1], cancellationToken: token);
            return await subscriber.HasSeen("/changed");
        });
    }

    private static async Task AssertEveryCallFailsAsync(StreamCoordClient client, string cause)
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        await using Consumer member = client.CreateConsumer(new ConsumerOptions { GroupId = "readers", Topics = ["orders"] });
        await using Consumer alone = client.CreateConsumer(new ConsumerOptions { Partitions = [new("orders", 0)] });
        Func<Task>[] calls =
        [
            () => client.Topics.CreateAsync("orders", cancellationToken: token),
            () => client.Cluster.DescribeAsync(token),
            () => member.ReadAsync(token).FirstAsync(token).AsTask(),
            () => alone.ReadAsync(token).FirstAsync(token).AsTask(),
            () => client.Queue("orders").ConsumeAsync("workers", null, token).FirstAsync(token).AsTask(),
            () => client.OpenSessionAsync(cancellationToken: token),
            () => client.OpenTreeCacheAsync("/app", token),
            () => client.KeepZNodeAsync("/app", null, token),
        ];
        await Assert.AllAsync(calls, async call =>
            Assert.Contains(cause, (await Assert.ThrowsAnyAsync<Exception>(call)).Message, StringComparison.Ordinal)
        );
    }

    private sealed class ThrowingStage : ILifecycleParticipant<ISiloLifecycle>
    {
        public void Participate(ISiloLifecycle lifecycle) =>
            lifecycle.Subscribe(nameof(ThrowingStage), ServiceLifecycleStage.Last, _ =>
                throw new InvalidOperationException(ThrowingService.Reason)
            );
    }
}
