using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Backups;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Startup;

namespace StreamCoord.Grains.Backups;

/// <summary>Registers the background jobs of backup and restore.</summary>
internal static class BackupHosting
{
    /// <summary>Adds no job unless backups are scheduled or the data directory was restored.</summary>
    public static void AddBackupJobs(this IServiceCollection services, BackupSettings? settings, BackupManifest? restored)
    {
        services.AddSingleton<IStoreOwnership, StoreOwnership>();
        if (settings is not null)
        {
            long restoredZxid = restored?.Zxid ?? 0;
            services.AddSingleton(provider => ActivatorUtilities.CreateInstance<BackupTarget>(provider, settings, restoredZxid));
            services.AddParticipant<ScheduledBackups>();
            services.AddSingleton<IProblemSource>(provider => provider.GetRequiredService<ScheduledBackups>());
        }
        if (restored is not null)
        {
            services.AddSingleton(provider => ActivatorUtilities.CreateInstance<RestoreSpread>(provider, new RestorePlan(restored)));
            services.AddParticipant<RestoreSpread>();
        }
    }
}
