using System.Net;
using System.Net.Sockets;
using Confluent.Kafka;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using StreamCoord.Client;
using StreamCoord.Server;

namespace StreamCoord.Hosting.Tests;

/// <summary>An app with its own grain, web endpoint and membership provider.</summary>
internal sealed class OrleansApp(WebApplication web, IPEndPoint endpoint) : IAsyncDisposable
{
    public IPEndPoint Endpoint => endpoint;

    public IServiceProvider Services => web.Services;

    public StreamCoordStatus Status => Services.GetRequiredService<StreamCoordStatus>();

    public StreamCoordClient Client => Services.GetRequiredService<StreamCoordClient>();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    /// <summary>Without a data directory, the silo does not add StreamCoord.</summary>
    public static async Task<OrleansApp> StartAsync(
        string? data,
        Action<StreamCoordSiloOptions>? configure = null,
        OrleansApp? primary = null,
        bool hasPubSub = false,
        bool hasGateway = false,
        Action<ISiloBuilder>? extend = null
    )
    {
        IPEndPoint own = FindFreeEndpoint();
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        builder.Host.UseDefaultServiceProvider(provider => (provider.ValidateOnBuild, provider.ValidateScopes) = (true, true));
        builder.Services.AddRoutingCore();
        builder.UseOrleans(silo =>
        {
            silo.UseLocalhostClustering(own.Port, hasGateway ? FindFreeEndpoint().Port : 0, primary?.Endpoint, "shop", "shop");
            extend?.Invoke(silo);
            if (data is not null)
            {
                silo.AddStreamCoord(options =>
                {
                    options.Settings["DataDirectory"] = data;
                    options.Settings["Groups:InitialRebalanceDelayMs"] = "0";
                    Array.ForEach(["Kafka", "ZooKeeper", "Http"], listener => options.Settings[$"{listener}:Endpoint"] = "127.0.0.1:0");
                    configure?.Invoke(options);
                });
            }
            if (hasPubSub)
            {
                silo.AddMemoryGrainStorage("PubSubStore");
            }
        });
        WebApplication web = builder.Build();
        web.MapGet("/{**path}", (IGrainFactory grains) => grains.GetGrain<IAppGrain>(Guid.NewGuid().ToString()).Greet());
        await web.StartAsync(Token);
        return new OrleansApp(web, own);
    }

    public async Task AssertAppServesAsync(HealthStatus streamCoord)
    {
        using var http = new HttpClient();
        Assert.Equal("hello", await http.GetStringAsync($"{web.Urls.Single()}/v3/clusters", Token));
        Assert.Equal(streamCoord, (await Services.GetRequiredService<HealthCheckService>().CheckHealthAsync(Token)).Status);
        Assert.False(web.Lifetime.ApplicationStopping.IsCancellationRequested);
    }

    public async Task AssertRefusedAsync(string reason)
    {
        var refusal = await Assert.ThrowsAsync<StreamCoordStartException>(() => Status.Ready);
        Assert.Contains(reason, refusal.Message, StringComparison.Ordinal);
        await AssertAppServesAsync(HealthStatus.Unhealthy);
    }

    public async Task ProduceAsync(string value, int partitions = 1)
    {
        var config = new ProducerConfig { BootstrapServers = (await Status.Ready).BootstrapServers, EnableIdempotence = true };
        using var producer = new ProducerBuilder<Null, string>(config).Build();
        await Task.WhenAll(
            Enumerable
                .Range(0, partitions)
                .Select(partition =>
                    producer.ProduceAsync(new Confluent.Kafka.TopicPartition("orders", partition), new() { Value = value }, Token)
                )
        );
    }

    public async Task<string> ConsumeAsync(int count)
    {
        var config = new ConsumerConfig
        {
            BootstrapServers = (await Status.Ready).BootstrapServers,
            GroupId = "readers",
            AutoOffsetReset = AutoOffsetReset.Earliest,
        };
        using var consumer = new ConsumerBuilder<Null, string>(config).Build();
        consumer.Subscribe("orders");
        return await Task.Factory.StartNew(
            () => string.Concat(Enumerable.Range(0, count).Select(_ => consumer.Consume(Token).Message.Value).Order()),
            Token,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default
        );
    }

    public async ValueTask DisposeAsync()
    {
        await web.StopAsync();
        await web.DisposeAsync();
    }

    private static IPEndPoint FindFreeEndpoint()
    {
        using var probe = new TcpListener(IPAddress.Loopback, 0);
        probe.Start();
        return (IPEndPoint)probe.LocalEndpoint;
    }
}
