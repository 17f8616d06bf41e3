using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Backups;
using StreamCoord.Grains.Encryption;
using StreamCoord.Grains.Security;
using StreamCoord.Grains.Startup;
using StreamCoord.Grains.Tiering;
using StreamCoord.Grains.Topics;

namespace StreamCoord.Grains.Backups;

/// <summary>Takes backups. Its jobs run only if backups are scheduled, or the data directory was restored. Requires tiering.</summary>
internal sealed class BackupsFeature : IFeature
{
    public void AddToEveryHost(IServiceCollection services)
    {
        services.AddSingleton<PartitionEnds>().AddSingleton<Backups>().AddSingleton<ITopicRule, RestoreTopicRule>();
        services.AddSingleton<IBackups>(provider =>
            provider.GetService<IKeySource>() is { } keys
                ? new EncryptedBackups(provider.GetRequiredService<Backups>(), keys)
                : provider.GetRequiredService<Backups>()
        );
    }

    public void AddServices(IServiceCollection services, BrokerSetup setup)
    {
        BackupManifest? restored = setup.Find<BackupManifest>();
        services.AddSingleton<IStoreOwnership, StoreOwnership>();
        services.AddSingleton<ITopicRestores, TopicRestores>().AddSingleton<RestoreSpace>();
        services.AddReportingParticipant<UnfinishedRestores>();
        if (setup.Find<TierSetup>() is not null)
        {
            services.AddSingleton<TierBackups>().AddSingleton<TierLocks>();
        }
        if (setup.Find<BackupSettings>() is { } settings)
        {
            long restoredZxid = restored?.Zxid ?? 0;
            services.AddSingleton(provider => ActivatorUtilities.CreateInstance<BackupTarget>(provider, settings, restoredZxid));
            services.AddSingleton(settings).AddSingleton<TargetObjects>().AddSingleton<LeaderUploads>().AddSingleton<TableFileUpload>();
            services.AddSingleton<IncrementalBackups>();
            services.AddReportingParticipant<ScheduledBackups>();
        }
        if (restored is not null)
        {
            services.AddSingleton(provider => ActivatorUtilities.CreateInstance<RestoreSpread>(provider, new RestorePlan(restored)));
            services.AddParticipant<RestoreSpread>();
            services.AddSingleton(provider => ActivatorUtilities.CreateInstance<RestoredTokens>(provider, new Zxid(restored.Zxid)));
            services.AddParticipant<RestoredTokens>();
        }
    }
}
