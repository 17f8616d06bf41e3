using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Startup;
using StreamCoord.Log.Tiering;
using StreamCoord.Partitions;

namespace StreamCoord.Grains.Tiering;

/// <summary>Registers <see cref="ITiers"/> and, on a silo with a tier, its jobs. Requires brokers.</summary>
internal static class TierHosting
{
    public static ISiloBuilder AddTiering(this ISiloBuilder silo, TierSetup? setup, DirectoryBirth birth)
    {
        silo.Services.AddSingleton(birth);
        silo.Services.AddSingleton<TierTree>().AddSingleton<Tiers>().AddSingleton<ITiers>(services => services.GetRequiredService<Tiers>());
        silo.Services.AddSingleton<ClaimLedger>().AddSingleton<TierPins>().AddSingleton<TierReplicas>().AddSingleton<UntieringCheck>();
        if (setup is not null)
        {
            silo.Services.AddSingleton(setup).AddSingleton<TierFolder>().AddSingleton<TierCatalog>().AddSingleton<TierServices>();
            silo.Services.AddSingleton<DeletedTopics>().AddSingleton<TierAudit>();
            silo.Services.AddSingleton(services => new Tier(
                setup.Store,
                services.GetRequiredService<TierCatalog>(),
                setup.Options,
                services.GetRequiredService<TimeProvider>()
            )
            {
                Claim = services.GetRequiredService<TierFolder>().Claim,
            });
            silo.Services.AddParticipant<TierSweepJob>();
            silo.Services.AddParticipant<TierJob>();
            silo.Services.AddSingleton<IProblemSource>(services => services.GetRequiredService<TierJob>());
            silo.Services.AddSingleton<IGaugeSource, TierGauges>();
        }
        return silo;
    }
}
