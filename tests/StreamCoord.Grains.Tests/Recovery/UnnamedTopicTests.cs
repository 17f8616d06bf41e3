using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Groups;
using StreamCoord.Grains.Replicas;
using StreamCoord.Grains.Tests.ZNodes;
using StreamCoord.Groups;
using StreamCoord.Partitions;
using StreamCoord.Records;
using StreamCoord.TestSupport;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Tests.Recovery;

public sealed class UnnamedTopicTests
{
    [Fact]
    public async Task ATopicThatTheTreeHasLost_IsReported_WithItsFolder()
    {
        var log = new Messages();
        await using TreeSilo silo = await TreeSilo.StartAsync(
            new TreeSiloOptions
            {
                Log = options => options.MaintenanceIntervalMs = 100,
                Silo = silo => silo.AddBrokers().AddGroups(new GroupOptions()).Services.AddSingleton<ILogger<UnnamedTopics>>(log),
            }
        );
        await FillAsync(silo, "kept");
        PartitionReplica tree = silo.Services.GetRequiredService<ReplicaRegistry>().TryFind(TreePartition.TopicId, 0)!;
        Offset kept = tree.Log.EndOffset;
        TopicId late = await FillAsync(silo, "late");

        await tree.Leadership.TruncateAsync(kept, tree.Log.Epoch);
        await silo.RestartAsync();

        await Poll.UntilAsync(() => !log.All.IsEmpty);
        Assert.Contains($"logs/{late} ", Assert.Single(log.All), StringComparison.Ordinal);
    }

    private static async Task<TopicId> FillAsync(TreeSilo silo, string name)
    {
        var request = new CreateTopicRequest(1, null, new Dictionary<string, string>(), false);
        TopicReply created = await silo.Grains.GetGrain<ITopicGrain>(name).Create(request);
        using var batch = new RecordBatchBuilder();
        batch.Append(1_700_000_000_000, NullableBytes.Null, "value"u8.ToArray());
        IPartitionGrain partition = silo.Grains.GetGrain<IPartitionGrain>(new TopicPartition(name, 0).ToString());
        Assert.Equal(ErrorCode.None, (await partition.Append(new AppendRequest(batch.Build(), RequiredAcks.All))).Error);
        return created.Topic!.TopicId;
    }

    private sealed class Messages : ILogger<UnnamedTopics>
    {
        public ConcurrentQueue<string> All { get; } = new();

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter
        ) => All.Enqueue(formatter(state, exception));
    }
}
