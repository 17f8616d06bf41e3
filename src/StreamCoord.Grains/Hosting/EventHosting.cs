using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Events;
using StreamCoord.Grains.InternalLogs;
using StreamCoord.Grains.Startup;
using StreamCoord.Grains.ZNodes.Inspection;
using StreamCoord.Topics;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Events;

/// <summary>Registers the audit, the recording of decisions and the tree inspector. A silo also works without them.</summary>
internal static class EventHosting
{
    private const int PartitionBytesMax = 32 * 1024 * 1024;
    private static readonly TopicId EventsId = new(new Guid("6576656e-7473-4000-8000-000000000001"));
    private static readonly TimeSpan Retention = TimeSpan.FromDays(90);

    /// <summary>Adds the services to a silo that has topics and znodes.</summary>
    public static ISiloBuilder AddEvents(this ISiloBuilder silo)
    {
        silo.Services.AddSingleton(
            Journal.Define(JournalTopics.Events, EventsId, Enum.GetValues<EventPartition>().Length, Retention, PartitionBytesMax)
        );
        silo.Services.AddSingleton<IEventLog>(services => services.GetRequiredService<EventLog>());
        silo.Services.AddParticipant<EventLog>();
        silo.Services.AddSingleton<PartitionEvents>();
        silo.Services.AddSingleton<ZNodeAudit>();
        silo.Services.AddSingleton<SessionClients>();
        silo.Services.AddSingleton<RevisionReader>();
        silo.Services.AddSingleton<ITreeInspector, TreeInspector>();
        return silo;
    }
}
