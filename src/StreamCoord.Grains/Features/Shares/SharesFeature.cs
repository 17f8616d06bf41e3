using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Grains.Groups;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Partitions;
using StreamCoord.Grains.Startup;
using StreamCoord.Shares;

namespace StreamCoord.Grains.Shares;

/// <summary>Serves share groups and queues. Requires groups, whose options include those of share groups.</summary>
internal sealed class SharesFeature : IFeature
{
    public void AddServices(IServiceCollection services, BrokerSetup setup)
    {
        services.AddSingleton<ShareRoutes>().AddSingleton<IShareStore, CoordinatorShareStore>();
        services
            .AddSingleton<SharePartitions>()
            .AddSingleton<ISharePartitions>(provider => provider.GetRequiredService<SharePartitions>())
            .AddSingleton<IShareJobs>(provider => provider.GetRequiredService<SharePartitions>());
        services.AddSingleton<QueueHolds>().AddSingleton<IRecordHolders>(provider => provider.GetRequiredService<QueueHolds>());
        services.AddSingleton<IProblemSource, HeldRecords>();
        services
            .AddSingleton<DeadLetterTopics>()
            .AddSingleton<IGroupConfigRule>(provider => provider.GetRequiredService<DeadLetterTopics>());
        services.AddSingleton<ShareServices>();
        services.AddSingleton<ConsumerLetters>().AddSingleton<IQueueOperations, QueueOperations>();
        services.AddSingleton<ShareMetrics>();
        services.AddReportingParticipant<ShareSurvey>();
        services.AddParticipant<LetterUpkeep>();
        services.AddParticipant<FullQueueRounds>();
    }
}
