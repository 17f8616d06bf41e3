using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using StreamCoord.Gateway.ZooKeeper.Commands;
using StreamCoord.Gateway.ZooKeeper.Connections;
using StreamCoord.Gateway.ZooKeeper.Dispatch;
using StreamCoord.Gateway.ZooKeeper.Handlers;
using StreamCoord.Gateway.ZooKeeper.Sessions;
using StreamCoord.Memory;
using StreamCoord.Security;
using StreamCoord.ZNodes;

namespace StreamCoord.Gateway.ZooKeeper;

/// <summary>StreamCoord's ZooKeeper API, which serves unmodified Apache ZooKeeper clients.</summary>
public static class ZooKeeperGateway
{
    /// <summary>
    /// Registers the gateway and <see cref="IServerCommands"/>. The host provides <see cref="ICoordination"/>, <see cref="ZNodeOptions"/>,
    /// <see cref="ClusterIdentity"/> and <see cref="TimeProvider"/>.
    /// </summary>
    /// <param name="services">The service collection.</param>
    /// <param name="options">Limits and timeouts.</param>
    /// <param name="listener">The advertised listener.</param>
    public static IServiceCollection AddZooKeeperGateway(
        this IServiceCollection services,
        ZooKeeperGatewayOptions options,
        ZooKeeperListener listener
    )
    {
        services.AddSingleton(options);
        services.AddSingleton(listener);
        services.AddSingleton<ConnectionGate>();
        services.AddSingleton<SessionConnections>();
        services.AddHostedService<SessionEnds>();
        services.AddSingleton<OperationTable>();
        services.TryAddSingleton(_ => new RequestMemory(RequestMemory.DefaultBytesMax, RequestMemory.DefaultPatience));
        services.AddSingleton<LargeMessages>();
        services.AddSingleton<ZooKeeperServices>();
        if (options.RequiresLogin)
        {
            services.AddSingleton<UserLogins>();
        }
        services.AddSingleton<ServerList>();
        services.AddHostedService(provider => provider.GetRequiredService<ServerList>());
        services.AddSingleton<KeeperNodes>();
        services.AddSingleton<ServerStatistics>();
        services.TryAddSingleton(new AuthorizationOptions());
        services.AddSingleton<ClientNames>();
        services.AddServerCommands();
        services.AddSingleton<IOperationHandler, CreateHandler>();
        services.AddSingleton<IOperationHandler, DeleteHandler>();
        services.AddSingleton<IOperationHandler, ExistsHandler>();
        services.AddSingleton<IOperationHandler, GetDataHandler>();
        services.AddSingleton<IOperationHandler, SetDataHandler>();
        services.AddSingleton<IOperationHandler, GetAclHandler>();
        services.AddSingleton<IOperationHandler, SetAclHandler>();
        services.AddSingleton<IOperationHandler, GetChildrenHandler>();
        services.AddSingleton<IOperationHandler, SyncHandler>();
        services.AddSingleton<IOperationHandler, PingHandler>();
        services.AddSingleton<IOperationHandler, GetChildren2Handler>();
        services.AddSingleton<IOperationHandler, MultiHandler>();
        services.AddSingleton<IOperationHandler, Create2Handler>();
        services.AddSingleton<IOperationHandler, ReconfigHandler>();
        services.AddSingleton<IOperationHandler, CheckWatchesHandler>();
        services.AddSingleton<IOperationHandler, RemoveWatchesHandler>();
        services.AddSingleton<IOperationHandler, CreateContainerHandler>();
        services.AddSingleton<IOperationHandler, CreateTtlHandler>();
        services.AddSingleton<IOperationHandler, MultiReadHandler>();
        services.AddSingleton<IOperationHandler, AuthHandler>();
        services.AddSingleton<IOperationHandler, SetWatchesHandler>();
        services.AddSingleton<IOperationHandler, SaslHandler>();
        services.AddSingleton<IOperationHandler, GetEphemeralsHandler>();
        services.AddSingleton<IOperationHandler, GetAllChildrenNumberHandler>();
        services.AddSingleton<IOperationHandler, SetWatches2Handler>();
        services.AddSingleton<IOperationHandler, AddWatchHandler>();
        services.AddSingleton<IOperationHandler, WhoAmIHandler>();
        services.AddSingleton<IOperationHandler, CloseSessionHandler>();
        if (options.KeeperExtensions)
        {
            services.AddSingleton<IOperationHandler, FilteredListHandler>();
            services.AddSingleton<IOperationHandler, CreateIfNotExistsHandler>();
            services.AddSingleton<IOperationHandler, RemoveRecursiveHandler>();
        }
        return services;
    }

    private static void AddServerCommands(this IServiceCollection services)
    {
        services.AddSingleton(provider => new ServerRoles(
            provider.GetRequiredService<ZooKeeperListener>(),
            new Lazy<IGrainFactory>(provider.GetRequiredService<IGrainFactory>)
        ));
        services.AddServerCommand<ConfigurationCommand>();
        services.AddServerCommand<ConnectionStatResetCommand>();
        services.AddServerCommand<ConnectionsCommand>();
        services.AddServerCommand<DirsCommand>();
        services.AddServerCommand<DumpCommand>();
        services.AddServerCommand<EnvironmentCommand>();
        services.AddServerCommand<IsReadOnlyCommand>();
        services.AddServerCommand<MonitorCommand>();
        services.AddServerCommand<ObserverConnectionStatResetCommand>();
        services.AddServerCommand<ObserversCommand>();
        services.AddServerCommand<RuokCommand>();
        services.AddServerCommand<ServerStatsCommand>();
        services.AddServerCommand<StatResetCommand>();
        services.AddServerCommand<StatsCommand>();
        services.AddServerCommand<VotingViewCommand>();
        services.AddServerCommand<WatchSummaryCommand>();
        services.AddServerCommand<WatchesCommand>();
        services.AddServerCommand<WatchesByPathCommand>();
        services.AddServerCommand<ZabStateCommand>();
        services.AddSingleton<ServerCommandTable>();
        services.AddSingleton<IServerCommands>(provider => provider.GetRequiredService<ServerCommandTable>());
    }

    // Also register the concrete type, because one command can build on another.
    private static void AddServerCommand<TCommand>(this IServiceCollection services)
        where TCommand : class, IServerCommand
    {
        services.AddSingleton<TCommand>();
        services.AddSingleton<IServerCommand>(provider => provider.GetRequiredService<TCommand>());
    }

    /// <summary>Configures a Kestrel listener to serve the ZooKeeper protocol.</summary>
    /// <param name="listen">The listener.</param>
    /// <param name="encrypt">Adds TLS to the listener, or does nothing for plaintext.</param>
    public static ListenOptions UseZooKeeper(this ListenOptions listen, Action<ListenOptions> encrypt)
    {
        // These are not HTTP connections, so accept any ALPN protocol.
        listen.Protocols = HttpProtocols.None;
        ConnectionGate gate = listen.ApplicationServices.GetRequiredService<ConnectionGate>();
        listen.Use(next => connection => gate.PassAsync(connection, next));
        encrypt(listen);
        listen.UseConnectionHandler<ZooKeeperConnectionHandler>();
        return listen;
    }

    /// <summary>
    /// Registers this silo in <c>/zookeeper/config</c>, and advertises the Keeper extensions in <c>/keeper</c> if they are enabled.
    /// </summary>
    public static async Task PublishZooKeeperAsync(this IServiceProvider services)
    {
        await services.GetRequiredService<ServerList>().PublishAsync();
        await services.GetRequiredService<KeeperNodes>().PublishAsync();
    }
}
