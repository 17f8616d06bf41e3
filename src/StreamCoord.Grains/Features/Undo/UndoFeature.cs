using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Startup;
using StreamCoord.Grains.Topics;
using StreamCoord.Security;
using StreamCoord.Undo;

namespace StreamCoord.Grains.Undo;

/// <summary>Undoes deleted topics, lost offsets and deleted subtrees, and purges the topics that were kept for it.</summary>
internal sealed class UndoFeature : IFeature
{
    public void AddServices(IServiceCollection services, BrokerSetup setup)
    {
        services.AddSingleton<IUndoer, TopicUndoer>().AddSingleton<IUndoer, OffsetUndoer>().AddSingleton<IUndoer, ZNodeUndoer>();
        services.AddSingleton<GroupHistory>().AddSingleton<QueueReturn>();
        services.AddSingleton<ZNodeDeletions>();
        services.AddSingleton<KeptAcls>().AddSingleton<INamedTopicState>(provider => provider.GetRequiredService<KeptAcls>());
        services.AddSingleton<IFormerAcls>(provider => provider.GetRequiredService<KeptAcls>());
        // A host without the job has no period either, because it would keep its deleted topics forever.
        services.AddSingleton<IUndoPeriod, UndoPeriod>().AddSingleton<IUndoSpace, UndoSpace>().AddSingleton<IUndoRoom, UndoRoom>();
        services.AddSingleton<ITopicRule, UndoTopicRule>();
        services.AddReportingParticipant<PurgeJob>();
        services
            .AddSingleton<PermanentDeletions>()
            .AddSingleton<IProblemSource>(provider => provider.GetRequiredService<PermanentDeletions>());
    }
}
