using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Grains.Capabilities;
using StreamCoord.Grains.Startup;
using StreamCoord.Undo;

namespace StreamCoord.Grains.Undo;

/// <summary>Undoes deleted topics, lost offsets and deleted subtrees, and purges the topics that were kept for it.</summary>
internal sealed class UndoFeature : IFeature
{
    public void AddServices(IServiceCollection services, BrokerSetup setup)
    {
        services.AddSingleton<IUndoer, TopicUndoer>().AddSingleton<IUndoer, OffsetUndoer>().AddSingleton<IUndoer, ZNodeUndoer>();
        services.AddSingleton<ZNodeDeletions>().AddSingleton<ICapabilityUser, UndoCapability>();
        services.AddReportingParticipant<PurgeJob>();
    }
}
