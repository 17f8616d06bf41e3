using System.Globalization;
using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Grains.Coordinators;
using StreamCoord.Grains.Startup;
using StreamCoord.Grains.Topics;
using StreamCoord.Groups;
using StreamCoord.Shares;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Groups;

/// <summary>Coordinates groups of all types, and stores their offsets.</summary>
internal sealed class GroupsFeature : IFeature
{
    /// <summary>Kafka's <c>offsets.topic.segment.bytes</c>. Small segments are compacted sooner, so coordinators load less.</summary>
    private const int SegmentBytes = 100 * 1024 * 1024;

    public object ReadOptions(IOptionReader reader)
    {
        GroupOptions options = reader.Bind(
            new GroupOptions { Shares = reader.Bind(new ShareOptions()), Streams = reader.Bind(new StreamsGroupOptions()) }
        );
        new GroupOptionRules(reader).Check(options);
        return options;
    }

    public void AddServices(IServiceCollection services, BrokerSetup setup)
    {
        GroupOptions options = setup.OptionsOf<GroupOptions>();
        services.AddSingleton(options);
        services.AddSingleton(
            new InternalTopicDefinition(
                CoordinatorTopics.ConsumerOffsets,
                GroupHosting.ConsumerOffsetsId,
                options.OffsetsPartitions,
                new Dictionary<string, string>
                {
                    [TopicConfigs.CleanupPolicy] = "compact",
                    [TopicConfigs.MaxMessageBytes] = Text(CoordinatorLog.BatchBytesMax),
                    [TopicConfigs.SegmentBytes] = Text(SegmentBytes),
                }
            )
        );
        services.AddSingleton<IMarkedTopic>(provider => provider.GetRequiredService<OffsetsPartitions>());
        services.AddSingleton(new GroupConfigs(options));
        services.AddSingleton<ITopicNames>(provider => provider.GetRequiredService<TopicImages>());
        services.AddSingleton<OffsetTopics>().AddSingleton<OffsetHistories>().AddSingleton<OffsetExpiry>();
        services.AddSingleton<KeptOffsets>().AddSingleton<INamedTopicState>(provider => provider.GetRequiredService<KeptOffsets>());
        services.AddSingleton<VisibleTopics>().AddSingleton<GroupServices>();
        services.AddSingleton<IResetPlanner, ResetPlanner>().AddSingleton<IRecordSkips, RecordSkips>();
        services.AddSingleton<CoordinatorCoverage>();
        services.AddParticipant<OffsetsPartitions>();
        services.AddParticipant<GroupMaintenance>();
        services.AddParticipant<InheritedMembers>();
        services.AddParticipant<RewindRounds>();
        services.AddParticipant<TopicImages>();
        services.AddParticipant<DeletedTopicOffsets>();
        services.AddParticipant<GroupConfigStore>();

        static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);
    }
}
