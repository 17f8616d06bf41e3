using System.Net;
using System.Security.Cryptography;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Orleans.Configuration;
using StreamCoord.Figures;
using StreamCoord.Gateway.Http;
using StreamCoord.Gateway.Http.Cluster;
using StreamCoord.Gateway.Http.Schemas;
using StreamCoord.Gateway.Kafka;
using StreamCoord.Gateway.Kafka.Clients;
using StreamCoord.Gateway.ZooKeeper;
using StreamCoord.Grains.Clocks;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Embedding;
using StreamCoord.Grains.Hosting;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Partitions;
using StreamCoord.Grains.Startup;
using StreamCoord.Grains.Tables;
using StreamCoord.Grains.Tiering;
using StreamCoord.Grains.ZNodes;
using StreamCoord.Log.Storage;
using StreamCoord.Security;
using StreamCoord.Silo.Backups;
using StreamCoord.Silo.Connections;
using StreamCoord.Silo.Data;
using StreamCoord.Silo.Kerberos;
using StreamCoord.Silo.Options;
using StreamCoord.Silo.Securing;
using StreamCoord.WebConsole.Hosting;

namespace StreamCoord.Silo.Hosting;

/// <summary>Wires a silo's services, listeners and Orleans configuration into a web application.</summary>
internal static class SiloApplication
{
    /// <summary>The Orleans service id, under which grain state is stored. The same for all clusters; never change it.</summary>
    private const string ServiceId = "streamcoord";

    /// <summary>
    /// The grain directory cache size. High-volume grain types bypass the directory, and a cache for a million entries took 19 MB.
    /// </summary>
    private const int LocatedGrainsMax = 65_536;

    private const int UserSecretBytes = 32;

    /// <summary>Builds the application without starting it. The caller owns it.</summary>
    public static WebApplication Build(SiloResources resources, Endpoints endpoints, SiloSetup setup)
    {
        (SiloOptionsSet options, ClusterIdentity identity, DataDirectory directory) = (
            resources.Options,
            resources.Identity,
            resources.Directory
        );
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions { ApplicationName = "StreamCoord" });
        builder
            .WebHost.UseKestrelCore()
            .UseKestrelHttpsConfiguration()
            .ConfigureKestrel(kestrel => Listen(kestrel, endpoints, options, resources.Certificates));
        // Handlers never block, so run requests and responses inline. This saves two thread switches per request.
        builder.WebHost.UseSockets(sockets =>
        {
            sockets.UnsafePreferInlineScheduling = true;
            sockets.CreateBoundListenSocket = LimitedListener.Bind;
            sockets.Backlog = Endpoints.ConnectionsWaitingMax;
            sockets.MaxReadBufferSize = options.Memory.SocketBytesMax;
        });
        builder.Services.AddSingleton<IMemoryPoolFactory<byte>, SocketMemory>();
        builder.Services.AddRoutingCore();
        builder.Services.Configure<HostOptions>(host => host.ShutdownTimeout = StopLimit.Drain);
        builder.Services.AddClocks(setup.Time, new LastRun(directory.Path));
        builder.Services.AddSingleton(identity);
        builder.Services.AddSingleton(options.Memory.Create());
        builder.Services.AddSingleton<Readiness>();
        var log = new RecentLog(TimeProvider.System);
        builder.Logging.AddProvider(log);
        builder.Services.AddSingleton<ISiloDiagnostics>(new SiloReport(identity.NodeId, options, log));
        builder.Services.AddSingleton(Microsoft.Extensions.Options.Options.Create(options.Log));
        if (resources.Known is { } known)
        {
            builder.Services.AddSingleton(known);
        }
        builder.Services.AddPartitions(directory.Path, collectsWhenIdle: setup.OwnsProcess);
        builder.Services.AddZNodes(directory.Path, options.ZNodes, resources.Tree);
        builder.Services.AddSingleton(options.Authorization);
        if (options.OAuth.Issuer is not null)
        {
            builder.Services.AddSingleton(options.OAuth).AddSingleton<ITokenVerifier, OpenIdTokens>();
        }
        if (options.OAuth.ClientId is not null)
        {
            builder.Services.AddSingleton<ISignInProvider, OpenIdSignIn>();
        }
        if (options.Kerberos.KeytabPath is { } keytab)
        {
            AddKerberos(builder.Services, options, new GssFiles(keytab, Path.Combine(directory.Path, GssFiles.ReplayCacheName)));
        }
        builder.Services.AddSingleton(provider => new UserDirectory(
            options.KafkaUsers,
            provider.GetRequiredService<ISecurityStore>(),
            RandomNumberGenerator.GetBytes(UserSecretBytes)
        )
        {
            SigningSecret = resources.SigningSecret,
            Tokens = provider.GetService<ITokenVerifier>(),
            Kerberos = provider.GetService<KerberosLogins>(),
            Delegations = provider.GetRequiredService<IDelegationTokens>(),
        });
        options.HttpGateway.AdvertisedEndpoint = options.Listeners.HttpAdvertised;
        options.HttpGateway.ZNodeAuthSchemes = options.ZooKeeperGateway.RequiredAuthSchemes;
        builder.Services.AddHttpGateway(options.HttpGateway).AddSingleton<RegistryServices>();
        if (options.HasConsole)
        {
            AddConsole(builder);
        }
        builder.Services.AddKafkaGateway(
            options.KafkaGateway,
            endpoints.ListenKafka(identity.NodeId, options.Node.Rack),
            new KafkaTopicDefaults(options.Topics.DefaultPartitions, options.Topics.DefaultReplicationFactor, options.Topics.AutoCreate)
        );
        builder.Services.AddZooKeeperGateway(options.ZooKeeperGateway, endpoints.ListenZooKeeper(identity.NodeId, options));
        if (setup.App is { } app)
        {
            builder.Services.UseSiloOf(app);
        }
        else
        {
            builder.UseOrleans(silo =>
                ConfigureSilo(silo, options, identity, resources.Store, endpoints, resources.Certificates, setup.Time)
            );
        }
        builder.Services.AddBrokerFeatures(builder.Configuration, DescribeBroker(resources));
        if (resources.Certificates is not null)
        {
            builder.Services.AddSingleton<IProblemSource>(resources.Certificates);
        }
        builder.Services.AddSingleton(provider => ActivatorUtilities.CreateInstance<OpenPorts>(provider, options, endpoints, setup));
        builder.Services.AddSingleton<IProblemSource>(provider => provider.GetRequiredService<OpenPorts>());
        builder.Services.AddSingleton<IProblemSource>(provider => ActivatorUtilities.CreateInstance<AccessGaps>(provider, options, setup));
        builder.Services.AddSingleton<ISiloSecurity>(provider => provider.GetRequiredService<OpenPorts>());
        builder.Services.AddSingleton<PolledTransport>();
        builder.Services.AddSingleton<IConnectionListenerFactory>(provider => provider.GetRequiredService<PolledTransport>());
        builder.Services.AddSingleton<IConnectionListenerFactory, LimitedListener.Factory>();
        setup.Configure(builder);

        WebApplication application = builder.Build();
        if (endpoints.Schemas is not null)
        {
            application.Use(RegistryListener.RestrictAsync);
        }
        if (options.HasConsole)
        {
            application.UseWebConsole();
        }
        else
        {
            application.UseMissingConsoleNotice();
        }
        application.MapHttpGateway();
        application.MapHealth();
        if (setup.OwnsProcess)
        {
            application.Services.GetRequiredService<FamiliarMetrics>();
            MetricsEndpoint.Map(application, options.Authorization);
        }
        return application;
    }

    private static BrokerSetup DescribeBroker(SiloResources resources)
    {
        (SiloOptionsSet options, string directory) = (resources.Options, resources.Directory.Path);
        string tables = Path.Combine(directory, "tables");
        return new BrokerSetup([
            resources.Store,
            new DirectoryBirth(new PhysicalDisk().FindBirthTime(directory), options.Cluster.IsStandalone),
            new LocalTables(new DirectoryStore(tables), options.Cluster.IsStandalone, DiskPaths.Exists(tables)),
            new KerberosInitiatorFactory((keys, principal) => new GssInitiator(keys, principal)),
            resources.Encryption,
            resources.Tier,
            options.Backup,
            resources.Restored,
            options.Topics,
            .. options.Features,
        ]);
    }

    private static void AddConsole(WebApplicationBuilder builder)
    {
        var listener = new InProcessListener();
        builder.Services.AddSingleton<IConnectionListenerFactory>(listener).AddWebConsole(new ConsoleOptions(listener.CreateHandler));
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(listener.EndPoint, listen => listen.Protocols = HttpProtocols.Http1));
    }

    private static void AddKerberos(IServiceCollection services, SiloOptionsSet options, GssFiles files)
    {
        if (GssAcceptor.FindObstacle(files) is { } obstacle)
        {
            throw SettingsReader.Refuse(KerberosSettings.KeytabKey, files.Keytab, obstacle);
        }
        services.AddSingleton(files).AddSingleton<GssAcceptor>();
        services.AddSingleton<IProblemSource>(provider => provider.GetRequiredService<GssAcceptor>());
        services.AddSingleton(provider => new KerberosLogins(provider.GetRequiredService<GssAcceptor>(), options.Kerberos));
        services.AddSingleton(KerberosService.ListAll(options));
        services.AddParticipant<KeytabWatch>();
        services.AddSingleton<IProblemSource>(provider => provider.GetRequiredService<KeytabWatch>());
    }

    private static void Listen(KestrelServerOptions kestrel, Endpoints endpoints, SiloOptionsSet options, TlsCertificates? certificates)
    {
        kestrel.AddServerHeader = false;
        // A ticket from Active Directory lists its user's groups, and is sent in Base64.
        kestrel.Limits.MaxRequestHeadersTotalSize += options.Kerberos.KeytabPath is null ? 0 : KerberosLogins.TokenBytesMax / 3 * 4;
        kestrel.Limits.Http2.MaxRequestHeaderFieldSize = kestrel.Limits.MaxRequestHeadersTotalSize;
        foreach (IPEndPoint http in Ports.WithLocalhost(endpoints.Http, ListenerOptions.DefaultHttp))
        {
            kestrel.Listen(http, listen => Encrypt(listen, options.Tls.HasHttps, ClientCertificates.None));
        }
        if (endpoints.HttpSecure is { } httpSecure)
        {
            kestrel.Listen(httpSecure, listen => Encrypt(listen, isEncrypted: true, ClientCertificates.None));
        }
        if (endpoints.Schemas is { } schemas)
        {
            kestrel.Listen(schemas, listen =>
            {
                Encrypt(listen, options.Tls.HasHttps, ClientCertificates.None);
                RegistryListener.Mark(listen);
            });
        }
        PolledTransport polled = kestrel.ApplicationServices.GetRequiredService<PolledTransport>();
        foreach (Endpoints.KafkaBinding kafka in endpoints.Kafka)
        {
            foreach (IPEndPoint bound in Ports.WithLocalhost(kafka.Endpoint, ListenerOptions.DefaultKafka))
            {
                polled.Claim(bound, PolledTransport.Kafka);
                kestrel.Listen(bound, listen =>
                    listen.UseKafka(kafka.Describe(), inner => Encrypt(inner, kafka.Security.HasTls(), options.Tls.ClientAuth))
                );
            }
        }
        foreach (IPEndPoint zooKeeper in Ports.WithLocalhost(endpoints.ZooKeeper, ListenerOptions.DefaultZooKeeper))
        {
            polled.Claim(zooKeeper, PolledTransport.ZooKeeper);
            kestrel.Listen(zooKeeper, listen =>
                listen.UseZooKeeper(inner => Encrypt(inner, options.Tls.HasZooKeeperTls, options.Tls.ZooKeeperClientAuth))
            );
        }
        if (endpoints.ZooKeeperSecure is { } zooKeeperSecure)
        {
            polled.Claim(zooKeeperSecure, PolledTransport.ZooKeeper);
            kestrel.Listen(zooKeeperSecure, listen =>
                listen.UseZooKeeper(inner => Encrypt(inner, isEncrypted: true, options.Tls.ZooKeeperClientAuth))
            );
        }

        void Encrypt(ListenOptions listen, bool isEncrypted, ClientCertificates clients)
        {
            if (isEncrypted)
            {
                listen.UseHttps(certificates!.For(clients));
            }
        }
    }

    private static void ConfigureSilo(
        ISiloBuilder silo,
        SiloOptionsSet options,
        ClusterIdentity identity,
        IClusterStore store,
        Endpoints endpoints,
        TlsCertificates? certificates,
        TimeProvider system
    )
    {
        store.AddProviders(silo);
        silo.AddMembership(options.Cluster, endpoints, system);
        silo.Configure<ClusterOptions>(cluster => (cluster.ClusterId, cluster.ServiceId) = (identity.ClusterId, ServiceId));
        silo.Configure<SiloOptions>(own => own.SiloName = identity.NodeId.ToString());
        silo.Configure<GrainDirectoryOptions>(directory => directory.CacheSize = LocatedGrainsMax);
        silo.Configure<EndpointOptions>(listeners =>
        {
            listeners.AdvertisedIPAddress = endpoints.Silo.Address;
            listeners.SiloPort = endpoints.Silo.Port;
            listeners.SiloListeningEndpoint = endpoints.Silo;
            listeners.GatewayPort = endpoints.Gateway.Port;
            listeners.GatewayListeningEndpoint = endpoints.Gateway;
        });
        SiloTransport.Register(silo.Services, endpoints.Silo, options.Cluster.FailureDetectionTime);
        SiloRoutes.Register(silo, endpoints.Silo, options.Cluster.FailureDetectionTime);
        silo.AnswerOtherClusters();
        silo.AddSecureConnections(options.Orleans, certificates);
        PushConnections.Register(silo, options, certificates);
        silo.FailLostCalls();
        silo.AddZNodes();
        GrainNames.Register(silo.Services);
    }
}
