using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Grains.Groups;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Partitions;
using StreamCoord.Grains.Startup;
using StreamCoord.Shares;

namespace StreamCoord.Grains.Shares;

/// <summary>Adds share groups to a silo.</summary>
public static class ShareHosting
{
    /// <summary>Registers the services of share groups. Requires those of consumer groups.</summary>
    public static ISiloBuilder AddShares(this ISiloBuilder silo)
    {
        silo.Services.AddSingleton<ShareRoutes>().AddSingleton<IShareStore, CoordinatorShareStore>();
        silo.Services.AddSingleton<SharePartitions>()
            .AddSingleton<ISharePartitions>(services => services.GetRequiredService<SharePartitions>())
            .AddSingleton<IShareJobs>(services => services.GetRequiredService<SharePartitions>());
        silo.Services.AddSingleton<QueueHolds>().AddSingleton<IRecordHolders>(services => services.GetRequiredService<QueueHolds>());
        silo.Services.AddSingleton<IProblemSource, HeldRecords>();
        silo.Services.AddSingleton<DeadLetterTopics>()
            .AddSingleton<IGroupConfigRule>(services => services.GetRequiredService<DeadLetterTopics>());
        silo.Services.AddSingleton<ShareServices>();
        silo.Services.AddSingleton<IQueueOperations, QueueOperations>();
        silo.Services.AddSingleton<ShareMetrics>();
        silo.Services.AddParticipant<ShareSurvey>();
        silo.Services.AddSingleton<IProblemSource>(services => services.GetRequiredService<ShareSurvey>());
        return silo;
    }
}
