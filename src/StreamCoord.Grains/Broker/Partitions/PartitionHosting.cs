using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using StreamCoord.Grains.Embedding;
using StreamCoord.Grains.InternalLogs;
using StreamCoord.Grains.Leadership;
using StreamCoord.Grains.Partitions.Checks;
using StreamCoord.Grains.Replicas;
using StreamCoord.Grains.Startup;
using StreamCoord.Grains.ZNodes;
using StreamCoord.Log;
using StreamCoord.Log.Storage;
using StreamCoord.Log.Tiering;
using StreamCoord.Partitions;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Partitions;

/// <summary>Registers the services that partition grains need.</summary>
internal static class PartitionHosting
{
    /// <summary>
    /// Registers this silo's logs, stored under <paramref name="dataDirectory"/>, and their maintenance. The caller binds
    /// <see cref="LogOptions"/>. A previously registered file system replaces the physical one.
    /// </summary>
    public static IServiceCollection AddPartitions(this IServiceCollection services, string dataDirectory) =>
        services.AddPartitions(dataDirectory, collectsWhenIdle: true);

    /// <summary>Adds the logs, and optionally a full garbage collection whenever all of them have become idle.</summary>
    public static IServiceCollection AddPartitions(this IServiceCollection services, string dataDirectory, bool collectsWhenIdle)
    {
        services.AddSingleton<IValidateOptions<LogOptions>, LogOptionsValidator>();
        services.TryAddSingleton<ILogDisk, PhysicalDisk>();
        services.TryAddSingleton(TimeProvider.System);
        services.TryAddSingleton<FullCollection>(Collect);
        services.AddSingleton(provider => new LogManager(
            provider.GetRequiredService<ILogDisk>(),
            dataDirectory,
            provider.GetRequiredService<IOptions<LogOptions>>().Value,
            provider.GetRequiredService<TimeProvider>(),
            provider.GetRequiredService<ILogger<LogManager>>(),
            collectsWhenIdle
                ? () => GiveMemoryBack(provider.GetService<ClientReads>(), provider.GetRequiredService<FullCollection>())
                : null,
            TreePartition.TopicId
        )
        {
            WriterFailed = provider.GetService<CallbackGuard>()?.Failed,
            FindTopicName = provider.GetRequiredService<TopicLabels>().FindName,
            FindHolds = async (topicId, partition) =>
                RecordHolds.Combine(
                    await Task.WhenAll(provider.GetServices<IRecordHolders>().Select(each => each.FindAsync(topicId, partition)))
                ),
            Tier = provider.GetService<Tier>(),
            IsInternal = topicId => provider.GetRequiredService<InternalTopics>().Find(topicId) is not null,
        });
        services.AddSingleton<ILogDirectory>(provider => provider.GetRequiredService<LogManager>());
        // Resolved lazily: the topic cache depends on the tree, which depends on the logs.
        services.AddSingleton(provider => new Lazy<ITopicNames?>(provider.GetService<ITopicNames>));
        services.AddSingleton<TopicLabels>();
        services.AddSingleton<AppendChecks>();
        services.AddSingleton<LeaderAppends>();
        services.AddSingleton<LocalPartitions>();
        services.AddSingleton<TopicLookups<TopicReply>>();
        services.AddSingleton<IPartitionTopics, PartitionTopics>();
        services.AddSingleton<PartitionServices>();
        services.AddSingleton<ILocalPartitions>(provider => provider.GetRequiredService<LocalPartitions>());
        services.AddSingleton<ICopyProgress>(provider => provider.GetRequiredService<LocalPartitions>());
        services.AddSingleton<LocalFollowers>();
        services.AddSingleton<ILocalFollowers>(provider => provider.GetRequiredService<LocalFollowers>());
        services.AddSingleton<IPartitionSignals, PartitionSignals>();
        services.AddParticipant<PartitionMaintenance>();
        services.AddReportingParticipant<CompactionRounds>();
        return services;
    }

    // An idle silo allocates too little to trigger a collection, so earlier garbage would stay in memory: about 70 MB after writing to
    // 10,000 partitions. Only a blocking collection returns all of it, and that would stop the readers of a large tree for seconds.
    private static void GiveMemoryBack(ClientReads? reads, FullCollection collect) => collect(mayBlock: reads?.TakeAny() != true);

    private static void Collect(bool mayBlock) =>
        GC.Collect(GC.MaxGeneration, mayBlock ? GCCollectionMode.Aggressive : GCCollectionMode.Forced, mayBlock, compacting: mayBlock);
}

/// <summary>Runs a full garbage collection. Tests replace it, because all silos of their process share one collector.</summary>
internal delegate void FullCollection(bool mayBlock);
