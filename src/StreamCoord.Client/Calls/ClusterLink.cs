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
/// Makes an Orleans client a client of StreamCoord: it finds the gateways and the cluster's id, logs in, and explains a refusal. As a
/// hosted service, it starts after that client and stops before it.
/// </summary>
internal sealed class ClusterLink(
    StreamCoordClientOptions options,
    GatewayLogins? logins,
    ClusterCheck cluster,
    OutageLog outage,
    TimeProvider time
) : IHostedService, IClientConnectionRetryFilter
{
    /// <summary>The Orleans service id under which silos store grain state. Clients use the same id.</summary>
    private const string ServiceId = "streamcoord";

    private const int ConnectBackoffMs = 200;
    private const int ConnectBackoffMsMax = 2_000;

    /// <summary>With the Orleans default, a client that lost its only silo would take up to a minute to reconnect.</summary>
    private static readonly TimeSpan GatewayRefresh = TimeSpan.FromSeconds(2);

    private readonly Backoff _backoff = new(ConnectBackoffMs, ConnectBackoffMsMax);
    private readonly long _started = time.GetTimestamp();

    // What Explain has last returned, which needs no second explanation.
    private Exception? _explained;

    /// <summary>Why the latest connection was refused; null if it was accepted.</summary>
    public string? Refusal => logins?.Refusal ?? cluster.Refusal;

    public static void Register(
        IClientBuilder client,
        StreamCoordClientOptions options,
        TimeProvider time,
        Func<IServiceProvider, ILoggerFactory> logging
    )
    {
        var gateways = new GatewayNames(options.Gateways, GatewayRefresh, Dns.GetHostAddressesAsync);
        GatewayLogins? logins = options.Security is { } security ? new GatewayLogins(security, time, gateways.NameOf) : null;
        string clusterId = string.IsNullOrEmpty(options.ClusterId) ? ClusterIdDiscovery.Unknown : options.ClusterId;
        client.Configure<ClusterOptions>(cluster => (cluster.ClusterId, cluster.ServiceId) = (clusterId, ServiceId));
        client.Configure<GatewayOptions>(gateways => gateways.GatewayListRefreshPeriod = GatewayRefresh);
        client
            .Services.AddSingleton<IGatewayListProvider>(gateways)
            .AddSingleton(provider => new SilentGateways(gateways, time, LoggerOf(provider)))
            .AddSingleton(provider => new OutageLog(string.Join(", ", options.Gateways), time, LoggerOf(provider)))
            .AddSingleton(provider => new ClusterLink(
                options,
                logins,
                provider.GetRequiredService<ClusterCheck>(),
                provider.GetRequiredService<OutageLog>(),
                time
            ))
            .AddSingleton<IClientConnectionRetryFilter>(provider => provider.GetRequiredService<ClusterLink>())
            .AddSingleton<IHostedService>(provider => provider.GetRequiredService<ClusterLink>());
        AddMiddleware(client, logins);

        ILogger LoggerOf(IServiceProvider provider) => logging(provider).CreateLogger<StreamCoordClient>();
    }

    public Task StartAsync(CancellationToken cancellationToken)
    {
        outage.IsOpen = true;
        outage.Regain();
        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken)
    {
        Close();
        return Task.CompletedTask;
    }

    /// <summary>From now on, a lost connection is expected.</summary>
    public void Close() => outage.IsOpen = false;

    /// <summary>Retries the initial connection until a silo responds. Then throws the cause, which Orleans would not name.</summary>
    public async Task<bool> ShouldRetryConnectionAttempt(Exception exception, CancellationToken cancellationToken)
    {
        bool isLate = options.ConnectTimeoutMs >= 0 && time.GetElapsedTime(_started).TotalMilliseconds >= options.ConnectTimeoutMs;
        if (isLate || Refusal is not null)
        {
            return Explain(exception) is { } explained ? throw explained : false;
        }
        outage.Lose(exception.GetBaseException().Message);
        await _backoff.WaitAsync(time, cancellationToken).ConfigureAwait(false);
        return true;
    }

    /// <summary>Returns the exception that an app should get for a failed startup, or null if it is this one.</summary>
    public Exception? Explain(Exception failure) =>
        _explained =
            failure == _explained ? null
            : (logins?.Refusal ?? logins?.Suspicion) is { } refusal ? new AuthenticationException(refusal, failure)
            : cluster.Refusal is { } mismatch ? new InvalidOperationException(mismatch, failure)
            : GrainFailures.IsTransient(failure)
                ? new StreamCoordException(
                    ErrorCode.RequestTimedOut,
                    $"No StreamCoord silo has responded at {string.Join(", ", options.Gateways)} within {options.ConnectTimeoutMs} ms. "
                        + "Check that these are Orleans gateways, and that both sides use TLS or neither does. To wait longer, raise "
                        + $"{nameof(options.ConnectTimeoutMs)}, or set it to -1.",
                    failure
                )
            : null;

    private static void Use<T>(IClientBuilder client, Func<T, Func<ConnectionContext, ConnectionDelegate, Task>> middleware)
        where T : notnull =>
        client.Configure<ClientConnectionOptions>(connections =>
            connections.ConfigureConnection(builder =>
                builder.Use(next => connection => middleware(builder.ApplicationServices.GetRequiredService<T>())(connection, next))
            )
        );

    private static void AddMiddleware(IClientBuilder client, GatewayLogins? logins)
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
        client.Services.AddSingleton<IOutgoingGrainCallFilter>(provider => provider.GetRequiredService<OutageLog>());
        client.AddGatewayCountChangedHandler(provider =>
        {
            OutageLog outage = provider.GetRequiredService<OutageLog>();
            return (_, change) => outage.CountGateways(change.NumberOfConnectedGateways);
        });
        Use<ClusterLink>(client, link => link.ReportRefusalAsync);
        Use<ClusterIdDiscovery>(client, discovery => discovery.OpenAsync);
        if (logins is not null)
        {
            client.AddLogins(logins);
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
            outage.Refuse(Refusal);
        }
    }
}
