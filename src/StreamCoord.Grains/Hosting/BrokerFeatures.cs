using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Grains.Backups;
using StreamCoord.Grains.Balancing;
using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.ClientMetrics;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Events;
using StreamCoord.Grains.Figures;
using StreamCoord.Grains.Groups;
using StreamCoord.Grains.Health;
using StreamCoord.Grains.Logging;
using StreamCoord.Grains.Mirrors;
using StreamCoord.Grains.Problems;
using StreamCoord.Grains.SchemaStore;
using StreamCoord.Grains.Security;
using StreamCoord.Grains.Shares;
using StreamCoord.Grains.Startup;
using StreamCoord.Grains.Tables;
using StreamCoord.Grains.Tiering;
using StreamCoord.Grains.Topics;
using StreamCoord.Grains.Transactions;

namespace StreamCoord.Grains.Hosting;

/// <summary>The one list of a broker's features. The silo, the embedded host and the simulator all start from it.</summary>
internal static class BrokerFeatures
{
    /// <summary>Call it after adding the logs, the tree and Orleans: hosted services start in the order of registration.</summary>
    public static void AddBrokerFeatures(this IServiceCollection services, IConfiguration configuration, BrokerSetup setup)
    {
        new NodeBuilder(services, configuration)
            .AddTopicServices(setup.Store, setup.Topics)
            .AddBrokers()
            .AddEvents()
            .AddDelegationTokens(setup.Delegation)
            .AddSchemas(setup.Schemas)
            .AddGroups(setup.Groups)
            .AddShares()
            .AddMirrors(setup.KerberosInitiators)
            .AddTiering(setup.Tier, setup.Birth)
            .AddTables(setup.Tables, setup.LocalTables)
            .AddFigures(setup.Figures)
            .AddProblems()
            .AddLogLevels()
            .AddClientMetrics(setup.ClientMetrics)
            .AddBalancing(setup.Balance)
            .AddTransactions(setup.Transactions);
        if (setup.Store.IsShared)
        {
            services.AddParticipant<ClusterContact>();
            services.AddSingleton<IReadinessCheck>(provider => provider.GetRequiredService<ClusterContact>());
        }
        if (setup.Tier is not null)
        {
            services.AddSingleton<TierBackups>();
        }
        services.AddBackupJobs(setup.Backups, setup.Restored);
    }

    private sealed record NodeBuilder(IServiceCollection Services, IConfiguration Configuration) : ISiloBuilder;
}
