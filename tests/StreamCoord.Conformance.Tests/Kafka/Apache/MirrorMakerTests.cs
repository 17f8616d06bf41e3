using Confluent.Kafka;
using StreamCoord.Conformance.Tests.Kafka.Librdkafka;
using StreamCoord.TestSupport;

namespace StreamCoord.Conformance.Tests.Kafka.Apache;

/// <summary>Tests MirrorMaker 2 between a real Kafka broker and a silo.</summary>
public sealed class MirrorMakerTests(SharedSilo shared, KafkaBroker broker, KafkaPrograms kafka) : NeedsKafka, IClassFixture<KafkaBroker>
{
    // What the scenarios "compressions" and "transactions" commit.
    private const int Records = 503;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task CommittedRecords_Configurations_AndOffsets_AreCopied(bool isFromKafka)
    {
        KafkaDistribution.Find().Require("connect-mirror");
        string real = await broker.EnsureStartedAsync();
        (string source, string target) = isFromKafka ? (real, shared.Servers) : (shared.Servers, real);
        string name = shared.NewName();
        string copy = $"source.{name}";
        await kafka.ToolAsync(source, $"kafka-topics --create --topic {name} --partitions 1 --config retention.ms=86400000");
        await kafka.JavaAsync("transactions", source, name);
        await kafka.JavaAsync("compressions", source, name);
        using IConsumer<Ignore, Ignore> before = Consumer(source, name);
        using IConsumer<Ignore, Ignore> after = Consumer(target, name);
        TimeSpan limit = RealTime.Limit(seconds: 60);
        before.Commit([new KafkaPartitionOffset(name, 0, before.QueryWatermarkOffsets(new(name, 0), limit).High)]);
        using var directory = new TemporaryDirectory();
        string path = directory.Combine("mirror.properties");
        await File.WriteAllTextAsync(path, Configuration(source, target, name), TestContext.Current.CancellationToken);

        await using var mirror = new KafkaService("connect-mirror-maker", path);

        // The copy has no aborted records and no markers, so the group's offset is translated.
        await mirror.UntilAsync(() => Task.FromResult(after.Committed([new(copy, 0)], limit)[0].Offset == Records));
        Assert.Equal(await ReadAsync(source, name), await ReadAsync(target, copy));
        Assert.Contains("retention.ms=86400000", FirstWords(1, await kafka.ToolAsync(target, $"kafka-configs --topic {copy} --describe")));
    }

    private static IConsumer<Ignore, Ignore> Consumer(string servers, string group) =>
        new ConsumerBuilder<Ignore, Ignore>(new ConsumerConfig { BootstrapServers = servers, GroupId = group }).Build();

    private static string Configuration(string source, string target, string name) =>
        $"""
            clusters=source,target
            source.bootstrap.servers={source}
            target.bootstrap.servers={target}
            source.consumer.isolation.level=read_committed
            source->target.enabled=true
            emit.heartbeats.enabled=false
            topics={name}
            groups={name}
            sync.group.offsets.enabled=true
            sync.group.offsets.interval.seconds=1
            emit.checkpoints.interval.seconds=1
            offset.lag.max=0
            offset.flush.interval.ms=1000
            plugin.discovery=service_load
            replication.factor=1
            checkpoints.topic.replication.factor=1
            heartbeats.topic.replication.factor=1
            offset-syncs.topic.replication.factor=1
            config.storage.replication.factor=1
            offset.storage.replication.factor=1
            status.storage.replication.factor=1
            """;

    /// <summary>Returns each record's value, key, timestamp and headers.</summary>
    private async Task<IEnumerable<string>> ReadAsync(string servers, string topic) =>
        (await kafka.JavaAsync("dump", servers, topic, "read_committed")).Select(line => line.Split(' ', 2)[1]);
}
