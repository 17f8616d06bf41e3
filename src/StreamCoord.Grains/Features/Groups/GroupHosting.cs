using System.Globalization;
using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Grains.Capabilities;
using StreamCoord.Grains.Coordinators;
using StreamCoord.Grains.Startup;
using StreamCoord.Grains.Topics;
using StreamCoord.Groups;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Groups;

/// <summary>Adds consumer groups to a silo.</summary>
public static class GroupHosting
{
    /// <summary>The topic id of <c>__consumer_offsets</c> in every cluster.</summary>
    public static readonly TopicId ConsumerOffsetsId = new(new Guid("6f666673-6574-4000-8000-000000000001"));

    /// <summary>Kafka's <c>offsets.topic.segment.bytes</c>. Small segments are compacted sooner, so coordinators load less.</summary>
    private const int SegmentBytes = 100 * 1024 * 1024;

    /// <summary>
    /// Registers the group services and the offsets topic. Requires topics, partitions and the grain placement registered with the tree.
    /// </summary>
    public static ISiloBuilder AddGroups(this ISiloBuilder silo, GroupOptions options)
    {
        silo.Services.AddSingleton(options);
        silo.Services.AddSingleton(
            new InternalTopicDefinition(
                CoordinatorTopics.ConsumerOffsets,
                ConsumerOffsetsId,
                options.OffsetsPartitions,
                new Dictionary<string, string>
                {
                    [TopicConfigs.CleanupPolicy] = "compact",
                    [TopicConfigs.MaxMessageBytes] = Text(CoordinatorLog.BatchBytesMax),
                    [TopicConfigs.SegmentBytes] = Text(SegmentBytes),
                }
            )
        );
        silo.Services.AddSingleton<IMarkedTopic>(services => services.GetRequiredService<OffsetsPartitions>());
        silo.Services.AddSingleton(new GroupConfigs(options));
        silo.Services.AddSingleton<ITopicNames>(services => services.GetRequiredService<TopicImages>());
        silo.Services.AddSingleton<OffsetTopics>();
        silo.Services.AddSingleton<GroupServices>();
        silo.Services.AddSingleton<IResetPlanner, ResetPlanner>();
        silo.Services.AddSingleton<ICapabilityUser, TopicCapabilities>().AddSingleton<ICapabilityUser, GroupCapabilities>();
        silo.Services.AddSingleton<CoordinatorCoverage>();
        silo.Services.AddParticipant<OffsetsPartitions>();
        silo.Services.AddParticipant<GroupMaintenance>();
        silo.Services.AddParticipant<TopicImages>();
        silo.Services.AddParticipant<DeletedTopicOffsets>();
        silo.Services.AddParticipant<GroupConfigStore>();
        return silo;

        static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);
    }
}
