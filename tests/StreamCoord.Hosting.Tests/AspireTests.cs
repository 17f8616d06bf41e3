using System.Collections.Concurrent;
using System.Diagnostics;
using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;
using Aspire.Hosting.Testing;
using Confluent.Kafka;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using OpenTelemetry;
using OpenTelemetry.Metrics;
using OpenTelemetry.Trace;
using StreamCoord.Client;
using StreamCoord.Server;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Hosting.Tests;

public sealed class AspireTests
{
    private static readonly string Tool = Path.Combine(AppContext.BaseDirectory, "streamcoord");

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [TimedFact(seconds: 90), RunsIn(TestTier.Soak)]
    public async Task SecureTool_GivesItsClientsALogin()
    {
        using var data = new TemporaryDirectory();
        await using IDistributedApplicationTestingBuilder builder = CreateAppHost(data);
        var streams = builder.AddStreamCoordTool("my-streams", data.Combine("data")).WithCommand(Tool).WithSecurity(await InitAsync(data));
        var orders = builder.AddExecutable("orders", "dotnet", data.Path).WithReference(streams).WithExplicitStart();
        await using DistributedApplication appHost = await builder.BuildAsync(Token);
        await appHost.StartAsync(Token);
        await appHost.ResourceNotifications.WaitForResourceHealthyAsync("my-streams", TestContext.Current.CancellationToken);
        Dictionary<string, string?> given = await ConfigurationOfAsync(orders);
        HostApplicationBuilder app = Host.CreateEmptyApplicationBuilder(null);
        app.Configuration.AddInMemoryCollection(given);
        app.AddStreamCoordClient("my-streams");
        using IHost host = app.Build();
        await host.StartAsync(Token);
        var config = new ProducerConfig
        {
            BootstrapServers = given["ConnectionStrings:my-streams"],
            SecurityProtocol = SecurityProtocol.SaslSsl,
            SaslMechanism = SaslMechanism.Plain,
            SslCaLocation = given["MY_STREAMS_CAPATH"],
            SaslUsername = given["MY_STREAMS_USERNAME"],
            SaslPassword = given["MY_STREAMS_PASSWORD"],
        };
        using var kafka = new ProducerBuilder<Null, string>(config).Build();

        await kafka.ProduceAsync("orders", new() { Value = "first" }, Token);

        Assert.Contains("orders", await host.Services.GetRequiredService<StreamCoordClient>().Topics.ListAsync(cancellationToken: Token));
        Assert.StartsWith("https://", given["MY_STREAMS_URI"], StringComparison.Ordinal);
        await host.StopAsync(Token);
    }

    [TimedFact(seconds: 90), RunsIn(TestTier.Soak)]
    public async Task Tool_ServesBothClientsThroughAspiresProxies()
    {
        using var data = new TemporaryDirectory();
        await using IDistributedApplicationTestingBuilder builder = CreateAppHost(data);
        var streams = builder.AddStreamCoordTool("my-streams", data.Combine("data")).WithCommand(Tool);
        var orders = builder.AddExecutable("orders", "dotnet", data.Path).WithReference(streams).WithExplicitStart();
        await using DistributedApplication appHost = await builder.BuildAsync(Token);
        await appHost.StartAsync(Token);
        ResourceEvent healthy = await appHost.ResourceNotifications.WaitForResourceHealthyAsync(
            "my-streams",
            TestContext.Current.CancellationToken
        );
        Assert.Contains(healthy.Snapshot.Urls, url => url.DisplayProperties.DisplayName == "Console");

        using var spans = new Exported<Activity>(span => span.Source.Name);
        using var metrics = new Exported<Metric>(metric => metric.MeterName);
        HostApplicationBuilder app = Host.CreateEmptyApplicationBuilder(null);
        app.Configuration.AddInMemoryCollection(await ConfigurationOfAsync(orders));
        app.AddStreamCoordClient("my-streams");
        app.Services.AddOpenTelemetry()
            .WithTracing(traces => traces.AddProcessor(new SimpleActivityExportProcessor(spans)))
            .WithMetrics(meters => meters.AddReader(new BaseExportingMetricReader(metrics)));
        using IHost host = app.Build();
        await host.StartAsync(Token);

        var client = host.Services.GetRequiredService<StreamCoordClient>();
        using var kafka = new ProducerBuilder<string, string>(
            new ProducerConfig { BootstrapServers = app.Configuration.GetConnectionString("my-streams") }
        ).Build();
        await kafka.ProduceAsync("orders", new() { Value = "first" }, Token);
        await using (Producer producer = client.CreateProducer())
        {
            Assert.Equal(
                1,
                (await producer.ProduceAsync("orders", new OutgoingRecord { Value = "second"u8.ToArray() }, Token)).Offset.Value
            );
        }
        await using (ZNodeSession session = await client.OpenSessionAsync(cancellationToken: Token))
        {
            var created = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            await session.ExistsAsync("/watched", _ => created.TrySetResult(), Token);
            await session.EnsurePathAsync("/watched", Token);
            await created.Task;
        }
        host.Services.GetRequiredService<MeterProvider>().ForceFlush();
        Assert.Contains(ClientTracing.SourceName, spans.Names);
        Assert.Contains("Microsoft.Orleans", metrics.Names);

        var health = host.Services.GetRequiredService<HealthCheckService>();
        Assert.Equal(HealthStatus.Healthy, (await health.CheckHealthAsync(Token)).Status);
        await appHost.ResourceCommands.ExecuteCommandAsync(streams.Resource, KnownResourceCommands.StopCommand, Token);
        Assert.Equal(HealthStatus.Unhealthy, (await health.CheckHealthAsync(Token)).Status);
        await host.StopAsync(Token);
    }

    [TimedTheory(seconds: 60), InlineData(false), InlineData(true)]
    public async Task Container_GivesEachNetworkItsOwnListener(bool isSecure)
    {
        using var data = new TemporaryDirectory();
        await using IDistributedApplicationTestingBuilder builder = CreateAppHost(data);
        var streams = builder.AddStreamCoord("streams");
        streams = isSecure ? streams.WithSecurity(await InitAsync(data)) : streams;
        var local = builder.AddExecutable("local", "dotnet", data.Path).WithReference(streams);
        var container = builder.AddContainer("container", "orders").WithReference(streams);
        foreach (EndpointAnnotation endpoint in streams.Resource.Annotations.OfType<EndpointAnnotation>())
        {
            NetworkIdentifier network = KnownNetworkIdentifiers.DefaultAspireContainerNetwork;
            int port = endpoint.TargetPort!.Value;
            endpoint.AllocatedEndpoint = new AllocatedEndpoint(endpoint, "localhost", port + 10_000);
            endpoint.AllAllocatedEndpoints.AddOrUpdateAllocatedEndpoint(
                network,
                new AllocatedEndpoint(endpoint, "streams", port, EndpointBindingMode.SingleAddress, null, network)
            );
        }

        await using DistributedApplication appHost = await builder.BuildAsync(Token);
        Dictionary<string, string?> silo = await ConfigurationOfAsync(streams);

        Assert.Equal("localhost:19092", (await ConfigurationOfAsync(local))["ConnectionStrings:streams"]);
        Assert.Equal("streams:9093", (await ConfigurationOfAsync(container))["ConnectionStrings:streams"]);
        Assert.Equal("streams:30000", (await ConfigurationOfAsync(container))["STREAMS_GATEWAY"]);
        Assert.Equal("PLAINTEXT://localhost:19092,INTERNAL://streams:9093", silo["StreamCoord:Kafka:AdvertisedListeners"]);
        Assert.Equal(isSecure ? "true" : "unchanged", silo["StreamCoord:Security:Enabled"]);
        var options = new StreamCoordServerOptions();
        foreach ((string key, string? value) in silo.Where(setting => setting.Value != "/data"))
        {
            options.Settings[key["StreamCoord:".Length..]] = System.Text.RegularExpressions.Regex.Replace(
                value == "/secrets" ? data.Combine("secrets") : value!,
                @"0\.0\.0\.0:\d+",
                "127.0.0.1:0"
            );
        }
        await using StreamCoordServer server = await StreamCoordServer.StartAsync(options, TestContext.Current.CancellationToken);
        Assert.Equal("localhost:19092", server.BootstrapServers);
        Assert.Equal(isSecure ? "https" : "http", server.HttpAddress.Scheme);
    }

    [Fact]
    public async Task Data_IsMountedAtTheDataDirectory()
    {
        using var data = new TemporaryDirectory();
        await using IDistributedApplicationTestingBuilder builder = CreateAppHost(data);
        builder.AddStreamCoord("a").WithDataVolume();
        builder.AddStreamCoord("b").WithDataBindMount(data.Path);

        Assert.Equal(
            [(ContainerMountType.Volume, "/data"), (ContainerMountType.BindMount, "/data")],
            builder
                .Resources.SelectMany(resource => resource.Annotations.OfType<ContainerMountAnnotation>())
                .Select(mount => (mount.Type, mount.Target))
        );
    }

    [Fact]
    public void MissingConnection_IsNamed() =>
        Assert.Contains(
            "ConnectionStrings:streams",
            Assert
                .Throws<InvalidOperationException>(() => Host.CreateEmptyApplicationBuilder(null).AddStreamCoordClient("streams"))
                .Message,
            StringComparison.Ordinal
        );

    private static async Task<string> InitAsync(TemporaryDirectory data)
    {
        await SystemTool.RunAsync(Tool, "security", "init", data.Combine("secrets"));
        return data.Combine("secrets");
    }

    // The dashboard is not started, but Aspire requires a path for it.
    private static IDistributedApplicationTestingBuilder CreateAppHost(TemporaryDirectory data) =>
        DistributedApplicationTestingBuilder.Create($"DcpPublisher:DashboardPath={data.Path}", $"Aspire:Store:Path={data.Path}");

    private static async Task<Dictionary<string, string?>> ConfigurationOfAsync(IResourceBuilder<IResource> resource)
    {
        IExecutionConfigurationResult result = await ExecutionConfigurationBuilder
            .Create(resource.Resource)
            .WithEnvironmentVariablesConfig()
            .BuildAsync(resource.ApplicationBuilder.ExecutionContext, cancellationToken: Token);
        Assert.Null(result.Exception);
        return result.EnvironmentVariables.ToDictionary(
            variable => variable.Key.Replace("__", ":", StringComparison.Ordinal),
            variable => (string?)variable.Value
        );
    }

    private sealed class Exported<T>(Func<T, string> nameOf) : BaseExporter<T>
        where T : class
    {
        public ConcurrentBag<string> Names { get; } = [];

        public override ExportResult Export(in Batch<T> batch)
        {
            foreach (T item in batch)
            {
                Names.Add(nameOf(item));
            }
            return ExportResult.Success;
        }
    }
}
