using System.Net.Security;
using Microsoft.AspNetCore.Connections;
using Orleans.Configuration;
using Orleans.Connections.Security;
using StreamCoord.Security;
using StreamCoord.Silo.Hosting;
using StreamCoord.Silo.Options;

namespace StreamCoord.Silo.Connections;

/// <summary>Adds TLS and peer authentication to Orleans' silo and client connections, and guards the calls of apps.</summary>
internal static partial class SecureConnections
{
    private static readonly TimeSpan SilenceLimit = TimeSpan.FromSeconds(10);

    /// <summary>Secures the silo's connections as configured.</summary>
    public static void AddSecureConnections(this ISiloBuilder silo, OrleansSettings settings, TlsCertificates? certificates)
    {
        if (!settings.HasTls)
        {
            AnonymousCallGuard.Register(silo.Services);
            return;
        }
        silo.Services.AddSingleton(settings.ClusterSecret is { } secret ? ClusterSecret.Of(secret) : ClusterSecret.NewRandom());
        silo.Services.AddSingleton<SiloProof>();
        silo.Services.AddSingleton<ClientLogins>();
        silo.Services.AddSingleton(settings);
        silo.Services.AddSingleton<OutsideCallers>();
        silo.Services.AddSingleton<AppGrains>().AddSingleton<AnonymousCallGuard>();
        silo.Services.AddSingleton<IIncomingGrainCallFilter, OutsideCallGuard>();
        if (settings.OpensTls)
        {
            silo.Services.AddSingleton<IOutgoingGrainCallFilter, SiloCallMarks>();
        }
        silo.Configure<SiloConnectionOptions>(connections =>
        {
            connections.ConfigureSiloInboundConnection(builder =>
                builder.Take(settings, ForServer(certificates!, ClientCertificates.None), (services, connection, next) =>
                    services.GetRequiredService<SiloProof>().TakeAsync(connection, next)
                )
            );
            connections.ConfigureGatewayInboundConnection(builder =>
                builder.Take(settings, ForServer(certificates!, settings.ClientAuth), (services, connection, next) =>
                    services.GetRequiredService<ClientLogins>().TakeAsync(connection, next)
                )
            );
            if (settings.OpensTls)
            {
                connections.ConfigureSiloOutboundConnection(builder =>
                {
                    builder.UseClientTls(ForOtherSilos());
                    builder.Use(next =>
                        connection => builder.ApplicationServices.GetRequiredService<SiloProof>().OpenAsync(connection, next)
                    );
                });
            }
        });
    }

    private static void Take(
        this IConnectionBuilder builder,
        OrleansSettings settings,
        TlsOptions tls,
        Func<IServiceProvider, ConnectionContext, ConnectionDelegate, Task> prove
    )
    {
        IServiceProvider services = builder.ApplicationServices;
        ILogger logger = services.GetRequiredService<ILoggerFactory>().CreateLogger(typeof(SecureConnections));
        builder.Use(next =>
        {
            var encrypted = new ConnectionBuilder(services);
            encrypted.UseServerTls(tls);
            encrypted.Use(_ => connection => prove(services, connection, next));
            ConnectionDelegate withTls = encrypted.Build();
            return async connection =>
            {
                bool? isTls = await IsTlsAsync(connection);
                if (isTls == true)
                {
                    await withTls(connection);
                }
                else if (isTls == false && settings.TakesPlaintext)
                {
                    await next(connection);
                }
                else if (isTls == false)
                {
                    LogPlaintext(logger, connection.RemoteEndPoint?.ToString(), connection.LocalEndPoint?.ToString());
                }
            };
        });
    }

    private static async ValueTask<bool?> IsTlsAsync(ConnectionContext connection)
    {
        using var limit = new CancellationTokenSource(SilenceLimit);
        try
        {
            return await TlsDetector.IsTlsAsync(connection.Transport.Input, limit.Token);
        }
        catch (Exception failure) when (failure is IOException or OperationCanceledException)
        {
            return null;
        }
    }

    private static TlsOptions ForServer(TlsCertificates certificates, ClientCertificates clients) =>
        new()
        {
            // Required, but replaced below by the same certificate with its chain.
            LocalServerCertificateSelector = (_, _) => certificates.Current,
            RemoteCertificateMode = RemoteCertificateMode.NoCertificate,
            OnAuthenticateAsServer = (connection, options) =>
            {
                var tls = (SslServerAuthenticationOptions)options.SslServerAuthenticationOptions;
                connection.Features.Set(new ShownCertificate(certificates.Apply(tls, clients, connection.RemoteEndPoint).RawData));
                // Pushes read the stream past Orleans' pipe, and only this callback is given it.
                tls.RemoteCertificateValidationCallback ??= (stream, certificate, _, _) =>
                {
                    connection.Features.Set((SslStream)stream);
                    return certificate is null;
                };
            },
        };

    private static TlsOptions ForOtherSilos() =>
        new()
        {
            RemoteCertificateMode = RemoteCertificateMode.NoCertificate,
            OnAuthenticateAsClient = (_, options) =>
                SiloProof.Prepare((SslClientAuthenticationOptions)options.SslClientAuthenticationOptions),
        };

    [LoggerMessage(
        5140,
        LogLevel.Warning,
        "The connection from {Address} to {Endpoint} does not use TLS, and was closed. "
            + "Set StreamCoord:Orleans:Security=Ssl on silos and StreamCoordClientOptions.Security in apps."
    )]
    private static partial void LogPlaintext(ILogger logger, string? address, string? endpoint);
}
