using System.Runtime.CompilerServices;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using StreamCoord.Client.Calls;
using StreamCoord.Client.Topics;

namespace StreamCoord.Client;

/// <summary>Adds this library to a host.</summary>
public static class ClientHosting
{
    /// <summary>
    /// Registers a <see cref="StreamCoordClient"/>. If <see cref="StreamCoordClientOptions.Gateways"/> is set, the client opens its own
    /// connection at host startup, so the host may be a silo of another cluster. Otherwise it uses the host's silo or existing Orleans
    /// client, such as one that finds silos through a shared database.
    /// </summary>
    /// <param name="services">The host's services.</param>
    /// <param name="configure">Sets the options.</param>
    /// <exception cref="Microsoft.Extensions.Options.OptionsValidationException">The options are invalid.</exception>
    [OverloadResolutionPriority(1)]
    public static IServiceCollection AddStreamCoordClient(
        this IServiceCollection services,
        Action<StreamCoordClientOptions>? configure = null
    )
    {
        var options = new StreamCoordClientOptions();
        configure?.Invoke(options);
        StreamCoordClient.Require(options.Check(), typeof(StreamCoordClientOptions));
        services.TryAddSingleton(TimeProvider.System);
        if (options.Gateways.Count > 0)
        {
            if (services.Any(service => service.ServiceType == typeof(ClusterConnection)))
            {
                throw new InvalidOperationException(
                    $"{nameof(AddStreamCoordClient)} was called twice with gateways. A host has one connection, so remove one call."
                );
            }
            services.AddSingleton(provider => new ClusterConnection(
                options,
                provider.GetRequiredService<TimeProvider>(),
                provider.GetService<ILoggerFactory>() ?? NullLoggerFactory.Instance
            ));
            services.AddSingleton<IHostedService>(provider => provider.GetRequiredService<ClusterConnection>());
        }
        // After the connection, because hosted services stop in the reverse order.
        services.TryAddSingleton(provider => new TopicShutdown(
            provider.GetService<ClusterConnection>() is not null,
            provider.GetRequiredService<TimeProvider>()
        ));
        services.AddSingleton<IHostedService>(provider => provider.GetRequiredService<TopicShutdown>());
        services.AddSingleton(provider =>
            provider.GetRequiredService<TopicShutdown>().Client = new StreamCoordClient(
                FindGrains(provider),
                options,
                provider.GetService<ILoggerFactory>(),
                provider.GetRequiredService<TimeProvider>(),
                provider.GetService<ClusterConnection>() is null ? provider.GetService<ILocalServer>() : null
            )
            {
                Services = provider,
            }
        );
        return services;
    }

    /// <summary>Registers a <see cref="StreamCoordClient"/> that opens its own connection at host startup.</summary>
    /// <param name="services">The host's services.</param>
    /// <param name="connectionString">Such as <c>silo-1:30000,silo-2:30000</c> or <c>Gateways=silo-1:30000;User=app;Password=x</c>.</param>
    /// <exception cref="Microsoft.Extensions.Options.OptionsValidationException">The connection string is missing or invalid.</exception>
    public static IServiceCollection AddStreamCoordClient(this IServiceCollection services, string? connectionString) =>
        services.AddStreamCoordClient(options =>
            ClientSettings.Apply(options, "The connection string", ClientSettings.Parse(connectionString))
        );

    /// <summary>Registers a <see cref="StreamCoordClient"/> that opens its own connection at host startup.</summary>
    /// <param name="services">The host's services.</param>
    /// <param name="section">Has the options, a <c>ConnectionString</c>, or both. The user and the password follow its changes.</param>
    /// <exception cref="Microsoft.Extensions.Options.OptionsValidationException">A setting is missing, unknown or invalid.</exception>
    public static IServiceCollection AddStreamCoordClient(this IServiceCollection services, IConfigurationSection section) =>
        services.AddStreamCoordClient(options =>
        {
            ClientSettings.Apply(options, section).Security?.Follow(() => ClientSettings.Apply(new(), section).Security);
        });

    /// <summary>
    /// Connects the host's own Orleans client to StreamCoord, so that it can call <see cref="Grains.ITopic"/> and the other grains. The
    /// client then belongs to that cluster alone, and sends it none of the app's <see cref="RequestContext"/> entries.
    /// </summary>
    /// <param name="client">The Orleans client.</param>
    /// <param name="connectionString">Such as <c>silo-1:30000,silo-2:30000</c> or <c>Gateways=silo-1:30000;User=app;Password=x</c>.</param>
    /// <exception cref="Microsoft.Extensions.Options.OptionsValidationException">The connection string is missing or invalid.</exception>
    public static IClientBuilder UseStreamCoord(this IClientBuilder client, string? connectionString)
    {
        var options = new StreamCoordClientOptions();
        ClientSettings.Apply(options, "The connection string", ClientSettings.Parse(connectionString));
        StreamCoordClient.Require(options.Check(), typeof(StreamCoordClientOptions));
        client.AddOutgoingGrainCallFilter(async call =>
        {
            CallContext.RemoveAppEntries();
            await call.Invoke().ConfigureAwait(false);
        });
        ClusterLink.Register(client, options, TimeProvider.System, provider => provider.GetRequiredService<ILoggerFactory>());
        return client;
    }

    /// <summary>Keeps the host from starting without a client. It may be registered after the method that needs it.</summary>
    internal static void RequireClientAtStart(this IServiceCollection services, string method) =>
        services
            .AddOptions<StreamCoordClientOptions>(method)
            .Validate<IServiceProvider>(
                (_, provider) => provider.GetService<StreamCoordClient>() is not null,
                $"{method} needs a StreamCoord client. Call services.{nameof(AddStreamCoordClient)}."
            )
            .ValidateOnStart();

    private static IGrainFactory FindGrains(IServiceProvider provider) =>
        provider.GetService<ClusterConnection>()?.Grains
        ?? provider.GetService<IGrainFactory>()
        ?? throw new InvalidOperationException(
            $"No cluster connection is configured: the host is not a silo and has no Orleans client. "
                + $"Give {nameof(AddStreamCoordClient)} the {nameof(StreamCoordClientOptions.Gateways)} of the silos, "
                + $"or add an Orleans client."
        );
}
