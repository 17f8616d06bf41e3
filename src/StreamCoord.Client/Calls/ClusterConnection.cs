using System.Net;
using System.Security.Authentication;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Configuration;
using Orleans.Messaging;
using StreamCoord.Client.Security;

namespace StreamCoord.Client.Calls;

/// <summary>
/// A host's connection to a cluster. The Orleans client has its own service provider, so it does not conflict with a silo or another client
/// in the host. It connects before any hosted service starts and disconnects after the last one has stopped.
/// </summary>
internal sealed class ClusterConnection : IHostedLifecycleService, IAsyncDisposable
{
    /// <summary>The Orleans service id under which silos store grain state. Clients use the same id.</summary>
    private const string ServiceId = "streamcoord";

    private const int ConnectBackoffMs = 200;
    private const int ConnectBackoffMsMax = 2_000;

    /// <summary>With the Orleans default, a client that lost its only silo would take up to a minute to reconnect.</summary>
    private static readonly TimeSpan GatewayRefresh = TimeSpan.FromSeconds(2);

    private readonly ServiceProvider _services;
    private readonly GatewayLogins? _logins;
    private readonly ClusterCheck _cluster;
    private readonly OutageLog _outage;
    private readonly StreamCoordClientOptions _options;

    /// <summary>Creates the connection without opening it.</summary>
    public ClusterConnection(StreamCoordClientOptions options, TimeProvider time, ILoggerFactory logging)
    {
        var gateways = new GatewayNames(options.Gateways, GatewayRefresh, Dns.GetHostAddressesAsync);
        _logins = options.Security is { } security ? new GatewayLogins(security, time, gateways.NameOf) : null;
        string clusterId = string.IsNullOrEmpty(options.ClusterId) ? ClusterIdDiscovery.Unknown : options.ClusterId;
        (_options, _outage) = (options, new(string.Join(", ", options.Gateways), time, logging.CreateLogger<StreamCoordClient>()));
        var services = new ServiceCollection();
        services.AddSingleton(time);
        services.AddSingleton<ILoggerFactory>(_ => new QuietOrleans(logging, _outage));
        services.AddOrleansClient(client =>
        {
            client.Services.AddSingleton<IGatewayListProvider>(gateways);
            client.Services.AddSingleton(_ => new SilentGateways(gateways, time, logging.CreateLogger<StreamCoordClient>()));
            client.Configure<ClusterOptions>(cluster => (cluster.ClusterId, cluster.ServiceId) = (clusterId, ServiceId));
            client.Configure<GatewayOptions>(gateways => gateways.GatewayListRefreshPeriod = GatewayRefresh);
            client.Services.AddSingleton<IClientConnectionRetryFilter>(new ConnectPatience(options, () => Refusal, time, _outage));
            AddMiddleware(client);
        });
        _services = services.BuildServiceProvider();
        _cluster = _services.GetRequiredService<ClusterCheck>();
    }

    /// <summary>Why the latest connection was refused; null if it was accepted.</summary>
    public string? Refusal => _logins?.Refusal ?? _cluster.Refusal;

    /// <summary>The cluster's grain factory.</summary>
    public IGrainFactory Grains => _services.GetRequiredService<IGrainFactory>();

    /// <inheritdoc/>
    /// <exception cref="AuthenticationException">The silos rejected this app, or the app does not trust their certificates.</exception>
    /// <exception cref="InvalidOperationException">The silos belong to another cluster; the message names both.</exception>
    /// <exception cref="StreamCoordException">No silo has responded in time.</exception>
    public async Task StartingAsync(CancellationToken cancellationToken)
    {
        CallContext.RemoveAppEntries();
        try
        {
            foreach (IHostedService service in _services.GetServices<IHostedService>())
            {
                await service.StartAsync(cancellationToken).ConfigureAwait(false);
            }
            _outage.IsOpen = true;
            _outage.Regain();
        }
        catch (Exception failure) when ((_logins?.Refusal ?? _logins?.Suspicion) is { } refusal)
        {
            throw new AuthenticationException(refusal, failure);
        }
        catch (Exception failure) when (_cluster.Refusal is not null)
        {
            throw new InvalidOperationException(_cluster.Refusal, failure);
        }
        catch (Exception failure) when (GrainFailures.IsTransient(failure))
        {
            throw new StreamCoordException(
                ErrorCode.RequestTimedOut,
                $"No StreamCoord silo has responded at {string.Join(", ", _options.Gateways)} within {_options.ConnectTimeoutMs} ms. "
                    + "Check that these are Orleans gateways, and that both sides use TLS or neither does. To wait longer, raise "
                    + $"{nameof(_options.ConnectTimeoutMs)}, or set it to -1.",
                failure
            );
        }
    }

    /// <inheritdoc/>
    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public async Task StoppedAsync(CancellationToken cancellationToken)
    {
        _outage.IsOpen = false;
        foreach (IHostedService service in _services.GetServices<IHostedService>().Reverse())
        {
            await service.StopAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync()
    {
        _outage.IsOpen = false;
        return _services.DisposeAsync();
    }

    private static void Use<T>(IClientBuilder client, Func<T, Func<ConnectionContext, ConnectionDelegate, Task>> middleware)
        where T : notnull =>
        client.Configure<ClientConnectionOptions>(connections =>
            connections.ConfigureConnection(builder =>
                builder.Use(next => connection => middleware(builder.ApplicationServices.GetRequiredService<T>())(connection, next))
            )
        );

    private void AddMiddleware(IClientBuilder client)
    {
        client.Services.AddSingleton(provider =>
            ActivatorUtilities.CreateInstance<ClusterIdDiscovery>(
                provider,
                provider.GetKeyedServices<IConnectionFactory>(KeyedService.AnyKey).First()
            )
        );
        client.Services.AddSingleton<ClusterCheck>();
        client.Services.AddSingleton<MappedGateways>();
        client.Services.AddSingleton<IOutgoingGrainCallFilter>(provider => provider.GetRequiredService<MappedGateways>());
        client.Services.AddSingleton(_outage).AddSingleton<IOutgoingGrainCallFilter>(_outage);
        client.AddGatewayCountChangedHandler((_, change) => _outage.CountGateways(change.NumberOfConnectedGateways));
        Use<OutageLog>(client, _ => ReportRefusalAsync);
        Use<ClusterIdDiscovery>(client, discovery => discovery.OpenAsync);
        if (_logins is not null)
        {
            client.AddLogins(_logins);
        }
        Use<ClusterIdDiscovery>(client, discovery => discovery.InterceptAsync);
        Use<SilentGateways>(client, gateways => gateways.RunAsync);
        Use<MappedGateways>(client, gateways => gateways.RunAsync);
        Use<ClusterCheck>(client, check => check.RunAsync);
    }

    private async Task ReportRefusalAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        try
        {
            await next(connection).ConfigureAwait(false);
        }
        finally
        {
            _outage.Refuse(Refusal);
        }
    }

    /// <summary>Retries the initial connection until a silo responds. Used for one host startup.</summary>
    private sealed class ConnectPatience(StreamCoordClientOptions options, Func<string?> refusal, TimeProvider time, OutageLog outage)
        : IClientConnectionRetryFilter
    {
        private readonly long _started = time.GetTimestamp();
        private readonly Backoff _backoff = new(ConnectBackoffMs, ConnectBackoffMsMax);

        public async Task<bool> ShouldRetryConnectionAttempt(Exception exception, CancellationToken cancellationToken)
        {
            bool isLate = options.ConnectTimeoutMs >= 0 && time.GetElapsedTime(_started).TotalMilliseconds >= options.ConnectTimeoutMs;
            if (isLate || refusal() is not null)
            {
                return false;
            }
            outage.Lose(exception.GetBaseException().Message);
            await _backoff.WaitAsync(time, cancellationToken).ConfigureAwait(false);
            return true;
        }
    }
}
