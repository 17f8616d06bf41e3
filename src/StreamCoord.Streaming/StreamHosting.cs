using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using StreamCoord.Streaming.Adapters;
using StreamCoord.Streaming.News;
using StreamCoord.Streaming.ZNodes;

namespace StreamCoord.Streaming;

/// <summary>
/// Registers stream providers for topics and znode changes. They use the host's <see cref="StreamCoordClient"/>, registered by
/// <c>AddStreamCoordClient</c>.
/// </summary>
public static class StreamHosting
{
    /// <summary>Queues long-poll for events. The Orleans timer only restarts the poll, for example after a new stream is seen.</summary>
    private static readonly TimeSpan PullPeriod = TimeSpan.FromMilliseconds(10);

    /// <summary>There are few znode streams, so idle ones need not be evicted.</summary>
    private static readonly TimeSpan Always = TimeSpan.FromDays(365);

    /// <summary>
    /// Adds a topic stream provider to a silo. Its grains can publish and subscribe, and the silo reads its share of the partitions.
    /// </summary>
    /// <param name="silo">The silo.</param>
    /// <param name="name">The provider's name, as for <c>GetStreamProvider</c>.</param>
    /// <param name="configure">Sets the options.</param>
    /// <param name="configureStreams">Sets Orleans options, such as queue balancing and the delivery timeout.</param>
    /// <exception cref="OptionsValidationException">The options are invalid.</exception>
    public static ISiloBuilder AddStreamCoordStreams(
        this ISiloBuilder silo,
        string name,
        Action<StreamCoordStreamOptions> configure,
        Action<ISiloPersistentStreamConfigurator>? configureStreams = null
    )
    {
        StreamCoordStreamOptions options = Configure(configure, options => options.Check());
        silo.Services.AddKeyedSingleton(name, (services, _) => CreateContext(services, name, options));
        silo.Services.AddSingleton<IIncomingGrainCallFilter>(services => new SubscriptionFilter(name, stream =>
            Task.FromResult(services.GetRequiredKeyedService<ProviderContext>(name).NewsOf(stream))
        ));
        return silo.AddPersistentStreams(name, CreateFactory, streams =>
        {
            streams.ConfigurePullingAgent(agent => agent.Configure(pulling => pulling.GetQueueMsgsTimerPeriod = PullPeriod));
            configureStreams?.Invoke(streams);
        });
    }

    /// <summary>
    /// Adds a topic stream provider to an Orleans client, so that it can publish and subscribe. The silos must have the same provider.
    /// </summary>
    /// <param name="client">The client.</param>
    /// <param name="name">The provider's name, as on the silos.</param>
    /// <param name="configure">Sets the options, as on the silos.</param>
    /// <exception cref="OptionsValidationException">The options are invalid.</exception>
    public static IClientBuilder AddStreamCoordStreams(this IClientBuilder client, string name, Action<StreamCoordStreamOptions> configure)
    {
        StreamCoordStreamOptions options = Configure(configure, options => options.Check());
        client.Services.AddKeyedSingleton(name, (services, _) => CreateContext(services, name, options));
        return client.AddPersistentStreams(name, CreateFactory, null);
    }

    /// <summary>
    /// Adds a znode stream provider to a silo. Grains subscribe to changes as streams of <see cref="StreamCoord.ZNodes.WatchEvent"/>.
    /// </summary>
    /// <param name="silo">The silo.</param>
    /// <param name="name">The provider's name, as for <c>GetStreamProvider</c>.</param>
    /// <param name="configure">Sets the options.</param>
    /// <param name="configureStreams">Sets Orleans' own options.</param>
    /// <exception cref="OptionsValidationException">The options are invalid.</exception>
    public static ISiloBuilder AddZNodeStreams(
        this ISiloBuilder silo,
        string name,
        Action<ZNodeStreamOptions> configure,
        Action<ISiloPersistentStreamConfigurator>? configureStreams = null
    )
    {
        ZNodeStreamOptions options = Configure(configure, options => options.Check());
        silo.Services.AddKeyedSingleton(name, (services, _) => CreateContext(services, name, options));
        silo.Services.AddSingleton<IIncomingGrainCallFilter>(services => new SubscriptionFilter(name, async stream =>
        {
            ZNodeStreamContext context = services.GetRequiredKeyedService<ZNodeStreamContext>(name);
            context.Require(stream);
            await context.OpenCheckpointsAsync(CancellationToken.None);
            return [];
        }));
        return silo.AddPersistentStreams(
            name,
            (services, _) =>
                new ZNodeAdapterFactory(name, () => new ChangeQueue(services.GetRequiredKeyedService<ZNodeStreamContext>(name))),
            streams =>
            {
                streams.ConfigurePullingAgent(agent =>
                    agent.Configure(pulling => (pulling.GetQueueMsgsTimerPeriod, pulling.StreamInactivityPeriod) = (PullPeriod, Always))
                );
                configureStreams?.Invoke(streams);
            }
        );
    }

    /// <summary>
    /// Adds a znode stream provider to an Orleans client, so that it can subscribe. The silos must have the same provider.
    /// </summary>
    /// <param name="client">The client.</param>
    /// <param name="name">The provider's name, as on the silos.</param>
    public static IClientBuilder AddZNodeStreams(this IClientBuilder client, string name) =>
        client.AddPersistentStreams(
            name,
            (_, _) => new ZNodeAdapterFactory(name, () => throw new NotSupportedException("Only silos read the tree.")),
            null
        );

    private static TOptions Configure<TOptions>(Action<TOptions> configure, Func<TOptions, string?> check)
        where TOptions : new()
    {
        var options = new TOptions();
        configure(options);
        return check(options) is { } problem
            ? throw new OptionsValidationException(typeof(TOptions).Name, typeof(TOptions), [$"{typeof(TOptions).Name}: {problem}"])
            : options;
    }

    private static TopicAdapterFactory CreateFactory(IServiceProvider services, string name) =>
        new(services.GetRequiredKeyedService<ProviderContext>(name));

    private static ProviderContext CreateContext(IServiceProvider services, string name, StreamCoordStreamOptions options)
    {
        if (services.GetRequiredService<IOptionsMonitor<StreamPullingAgentOptions>>().Get(name).BatchContainerBatchSize > 1)
        {
            throw new InvalidOperationException(
                $"The stream provider '{name}' has a {nameof(StreamPullingAgentOptions.BatchContainerBatchSize)} above 1, "
                    + $"which can lose events when a silo fails. "
                    + $"Leave it at 1, and set {nameof(StreamCoordStreamOptions)}.{nameof(StreamCoordStreamOptions.EventsPerCall)}."
            );
        }
        return new ProviderContext(
            name,
            options,
            FindClient(services, name),
            services.GetRequiredService<IGrainFactory>(),
            FindTime(services),
            CreateLogger(services, name)
        );
    }

    private static ZNodeStreamContext CreateContext(IServiceProvider services, string name, ZNodeStreamOptions options) =>
        new(
            name,
            options,
            FindClient(services, name),
            services.GetRequiredService<IClusterClient>(),
            services.GetRequiredService<IOptions<ClusterOptions>>().Value.ServiceId,
            FindTime(services),
            CreateLogger(services, name)
        );

    private static StreamCoordClient FindClient(IServiceProvider services, string name) =>
        services.GetService<StreamCoordClient>()
        ?? throw new InvalidOperationException(
            $"The stream provider '{name}' has no StreamCoord client. "
                + $"Add services.{nameof(ClientHosting.AddStreamCoordClient)}(…) to the host."
        );

    private static TimeProvider FindTime(IServiceProvider services) => services.GetService<TimeProvider>() ?? TimeProvider.System;

    private static ILogger CreateLogger(IServiceProvider services, string name) =>
        services.GetRequiredService<ILoggerFactory>().CreateLogger($"StreamCoord.Streaming.{name}");
}
