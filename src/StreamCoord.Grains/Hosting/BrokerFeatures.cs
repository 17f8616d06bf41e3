using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Grains.Apps;
using StreamCoord.Grains.Backups;
using StreamCoord.Grains.Balancing;
using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.ClientMetrics;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Encryption;
using StreamCoord.Grains.Events;
using StreamCoord.Grains.Figures;
using StreamCoord.Grains.Groups;
using StreamCoord.Grains.Health;
using StreamCoord.Grains.Limits;
using StreamCoord.Grains.Logging;
using StreamCoord.Grains.Mirrors;
using StreamCoord.Grains.Problems;
using StreamCoord.Grains.SchemaStore;
using StreamCoord.Grains.Security;
using StreamCoord.Grains.Shares;
using StreamCoord.Grains.Startup;
using StreamCoord.Grains.Tables;
using StreamCoord.Grains.Teams;
using StreamCoord.Grains.Tiering;
using StreamCoord.Grains.Topics;
using StreamCoord.Grains.Transactions;
using StreamCoord.Grains.Undo;

namespace StreamCoord.Grains.Hosting;

/// <summary>The one list of a broker's features. The silo, the embedded host and the simulator all start from it.</summary>
internal static class BrokerFeatures
{
    /// <summary>The rules for topics run in this order.</summary>
    public static IReadOnlyList<IFeature> All { get; } =
    [
        new DelegationFeature(),
        new SchemaStoreFeature(),
        new GroupsFeature(),
        new SharesFeature(),
        new EncryptionFeature(),
        new TieringFeature(),
        new MirrorsFeature(),
        new TablesFeature(),
        new FiguresFeature(),
        new TeamsFeature(),
        new LimitsFeature(),
        new ProblemsFeature(),
        new LoggingFeature(),
        new ClientMetricsFeature(),
        new BalancingFeature(),
        new TransactionsFeature(),
        new BackupsFeature(),
        new UndoFeature(),
        new AppsFeature(),
    ];

    /// <summary>Returns the features' option objects, for a <see cref="BrokerSetup"/>.</summary>
    public static object[] ReadOptions(IOptionReader reader) => [.. All.Select(feature => feature.ReadOptions(reader)).OfType<object>()];

    /// <summary>Call it after adding the logs, the tree and Orleans: hosted services start in the order of registration.</summary>
    public static void AddBrokerFeatures(this IServiceCollection services, IConfiguration configuration, BrokerSetup setup)
    {
        IClusterStore store = setup.Get<IClusterStore>();
        new NodeBuilder(services, configuration).AddTopicServices(store, setup.OptionsOf<TopicOptions>()).AddBrokers().AddEvents();
        services.AddSingleton<IIncomingGrainCallFilter, CallCopies>();
        foreach (IFeature feature in All)
        {
            feature.AddServices(services, setup);
        }
        if (store.IsShared)
        {
            services.AddParticipant<ClusterContact>();
            services.AddSingleton<IReadinessCheck>(provider => provider.GetRequiredService<ClusterContact>());
        }
    }

    private sealed record NodeBuilder(IServiceCollection Services, IConfiguration Configuration) : ISiloBuilder;
}
