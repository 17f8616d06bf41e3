using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Encryption;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Startup;
using StreamCoord.Grains.Topics;
using StreamCoord.Log.Tiering;
using StreamCoord.Partitions;

namespace StreamCoord.Grains.Tiering;

/// <summary>Keeps old records in an object store. Its jobs run only if the host has opened a tier.</summary>
internal sealed class TieringFeature : IFeature
{
    public void AddToEveryHost(IServiceCollection services) =>
        services.AddSingleton<ITopicRule>(provider => new TierTopicRule(new(provider.GetService<ITiers>)));

    public void AddServices(IServiceCollection services, BrokerSetup setup)
    {
        services.AddSingleton(setup.Get<DirectoryBirth>());
        services.AddSingleton<TierTree>().AddSingleton<Tiers>().AddSingleton<ITiers>(provider => provider.GetRequiredService<Tiers>());
        services.AddSingleton<ClaimLedger>().AddSingleton<TierPins>().AddSingleton<TierReplicas>().AddSingleton<UntieringCheck>();
        services.AddSingleton<SiloDirectories>();
        if (setup.Find<TierSetup>() is { } tier)
        {
            services.AddSingleton(tier).AddSingleton<TierFolder>().AddSingleton<TierCatalog>().AddSingleton<TierServices>();
            services.AddSingleton<DeletedTopics>().AddSingleton<TierAudit>().AddSingleton<TierLimits>().AddSingleton<OldFolders>();
            services.AddSingleton(provider => new Tier(
                EncryptedObjects.Around(tier.Store, provider.GetService<IKeySource>()),
                provider.GetRequiredService<TierCatalog>(),
                tier.Options,
                provider.GetRequiredService<TimeProvider>()
            )
            {
                Claim = provider.GetRequiredService<TierFolder>().Claim,
                NewId = provider.GetRequiredService<IdSource>().Invoke,
            });
            services.AddParticipant<TierSweepJob>();
            services.AddReportingParticipant<TierJob>();
            services.AddSingleton<IGaugeSource, TierGauges>();
        }
    }
}
