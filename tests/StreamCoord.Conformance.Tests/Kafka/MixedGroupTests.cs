using Confluent.Kafka;
using Confluent.Kafka.Admin;
using StreamCoord.Conformance.Tests.Kafka.Librdkafka;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.InProcess;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Conformance.Tests.Kafka;

/// <summary>
/// Upgrades a group of unmodified consumers to the new protocol one member at a time, then downgrades it. No records are lost, even if the
/// silo is killed in between.
/// </summary>
[RunsIn(TestTier.Soak)]
public sealed class MixedGroupTests : IAsyncLifetime
{
    private const int Partitions = 4;
    private const string GroupId = "readers";

    // Short heartbeat intervals keep the tests fast. Sessions must outlast a slow restart: if the last member of the new protocol expires,
    // the group becomes a classic one, and that member fails.
    private static readonly string[] Options =
    [
        "--StreamCoord:Groups:ConsumerHeartbeatIntervalMs=300",
        "--StreamCoord:Groups:ConsumerHeartbeatIntervalMsMin=100",
    ];

    private readonly TemporaryDirectory _directory = new();
    private readonly List<GroupReader> _readers = [];
    private ITestSilo _silo = null!;
    private int _produced;

    public async ValueTask InitializeAsync() => _silo = await InProcessSilo.StartAsync(_directory.Path, Options);

    public async ValueTask DisposeAsync()
    {
        foreach (GroupReader reader in _readers)
        {
            await reader.DisposeAsync();
        }
        await _silo.DisposeAsync();
        _directory.Dispose();
    }

    [Theory]
    [InlineData(PartitionAssignmentStrategy.Range)]
    [InlineData(PartitionAssignmentStrategy.CooperativeSticky)]
    public async Task MembersAreReplacedOneByOne_AndBack_WithoutARecordLost(PartitionAssignmentStrategy strategy)
    {
        await CreateTopicAsync("t");
        GroupReader first = await JoinClassicAsync(strategy);
        GroupReader second = await JoinClassicAsync(strategy);
        await ReadOnAsync(ConsumerGroupType.Classic, first, second);

        GroupReader third = await JoinConsumerAsync();
        await ReadOnAsync(ConsumerGroupType.Consumer, first, second, third);
        await first.CloseAsync();
        await ReadOnAsync(ConsumerGroupType.Consumer, second, third);
        GroupReader fourth = await JoinConsumerAsync();
        await second.CloseAsync();
        await ReadOnAsync(ConsumerGroupType.Consumer, third, fourth);

        GroupReader fifth = await JoinClassicAsync(strategy);
        await ReadOnAsync(ConsumerGroupType.Consumer, third, fourth, fifth);
        await third.CloseAsync();
        GroupReader sixth = await JoinClassicAsync(strategy);
        await ReadOnAsync(ConsumerGroupType.Consumer, fourth, fifth, sixth);
        await fourth.CloseAsync();
        await ReadOnAsync(ConsumerGroupType.Classic, fifth, sixth);
    }

    [Fact]
    public async Task StaticMembers_ChangeTheirProtocol_OneByOne()
    {
        await CreateTopicAsync("t");
        GroupReader first = await JoinClassicAsync(PartitionAssignmentStrategy.Range, "one");
        GroupReader second = await JoinClassicAsync(PartitionAssignmentStrategy.Range, "two");
        await ReadOnAsync(ConsumerGroupType.Classic, first, second);
        await first.CloseAsync();
        first = await JoinConsumerAsync("one");
        await ReadOnAsync(ConsumerGroupType.Consumer, first, second);
        await second.CloseAsync();
        second = await JoinConsumerAsync("two");
        await ReadOnAsync(ConsumerGroupType.Consumer, first, second);
    }

    [Fact]
    public async Task KilledSilo_CostsNothing_AndMembersOfBothKindsContinue()
    {
        SiloProcess process = await MoveToProcessAsync();
        await CreateTopicAsync("t");
        GroupReader classic = await JoinClassicAsync(PartitionAssignmentStrategy.Range);
        GroupReader consumer = await JoinConsumerAsync();
        await ReadOnAsync(ConsumerGroupType.Consumer, classic, consumer);
        string endpoint = _silo.Kafka;
        await process.KillAsync();
        await _silo.DisposeAsync();

        _silo = await InProcessSilo.StartAsync(_directory.Path, [.. Options, $"--StreamCoord:Kafka:Endpoint={endpoint}"]);
        await ReadOnAsync(ConsumerGroupType.Consumer, classic, consumer);
        await consumer.CloseAsync();
        await ReadOnAsync(ConsumerGroupType.Classic, classic);
    }

    [Fact]
    public async Task KafkaPython_SharesWithAConsumerOfTheOtherProtocol()
    {
        // The values are printed, so each is one character.
        const int FromValue = '0';
        await CreateTopicAsync("t");
        GroupReader consumer = await JoinConsumerAsync();
        await Poll.UntilAsync(() => consumer.Partitions.Count == Partitions);
        Task<string[]> python = ClientProgram.RunAsync(
            [],
            "/usr/bin/python3",
            Path.Combine(AppContext.BaseDirectory, "kafka_client.py"),
            "kafka-python",
            "join",
            _silo.Kafka,
            "t",
            $"{GroupId}/20"
        );
        await Poll.UntilAsync(() => consumer.Partitions.Count == Partitions / 2);
        await ProduceAsync(FromValue, FromValue + 40);

        int[] read = [.. (await python).Select(line => (int)line[^1])];
        Assert.Equal(20, read.Length);
        await Poll.UntilAsync(() => read.Concat(consumer.Values).Distinct().Count() == 40 && consumer.Partitions.Count == Partitions);
        Assert.Empty(read.Intersect(consumer.Values));
    }

    /// <summary>Waits until the members share the partitions and consume new records, then checks the group type.</summary>
    private async Task ReadOnAsync(ConsumerGroupType type, params GroupReader[] members)
    {
        await Poll.UntilAsync(() =>
            members.All(member => member.Partitions.Count > 0)
            && members
                .SelectMany(member => member.Partitions)
                .Order(ByPartition)
                .Select(each => each.Partition.Value)
                .SequenceEqual(Enumerable.Range(0, Partitions))
        );
        int from = _produced;
        _produced += 100;
        await ProduceAsync(from, _produced);
        await Poll.UntilAsync(() => members.SelectMany(member => member.Values).Where(value => value >= from).Distinct().Count() == 100);
        // Every record since the beginning was read by some member.
        Assert.Equal(Enumerable.Range(0, _produced), _readers.SelectMany(reader => reader.Values).Distinct().Order());
        using IAdminClient admin = Admin();
        ConsumerGroupListing group = Assert.Single((await admin.ListConsumerGroupsAsync()).Valid);
        Assert.Equal((GroupId, type), (group.GroupId, group.Type));
    }

    private static readonly Comparer<KafkaPartition> ByPartition = Comparer<KafkaPartition>.Create(
        (left, right) => left.Partition.Value.CompareTo(right.Partition.Value)
    );

    private IAdminClient Admin() =>
        new AdminClientBuilder(new AdminClientConfig { BootstrapServers = _silo.Kafka }).SetLogHandler((_, _) => { }).Build();

    private async Task CreateTopicAsync(string topic)
    {
        using IAdminClient admin = Admin();
        await admin.CreateTopicsAsync([
            new TopicSpecification
            {
                Name = topic,
                NumPartitions = Partitions,
                ReplicationFactor = 1,
            },
        ]);
    }

    private async Task ProduceAsync(int from, int to)
    {
        using IProducer<Null, int> producer = new ProducerBuilder<Null, int>(
            new ProducerConfig { BootstrapServers = _silo.Kafka, EnableIdempotence = true }
        ).Build();
        await Task.WhenAll(
            Enumerable
                .Range(from, to - from)
                .Select(value =>
                    producer.ProduceAsync(new KafkaPartition("t", value % Partitions), new Message<Null, int> { Value = value })
                )
        );
    }

    private Task<GroupReader> JoinClassicAsync(PartitionAssignmentStrategy strategy, string? instanceId = null) =>
        JoinAsync(
            new ConsumerConfig
            {
                GroupInstanceId = instanceId,
                PartitionAssignmentStrategy = strategy,
                SessionTimeoutMs = 6_000,
                HeartbeatIntervalMs = 200,
            }
        );

    private Task<GroupReader> JoinConsumerAsync(string? instanceId = null) =>
        JoinAsync(new ConsumerConfig { GroupInstanceId = instanceId, GroupProtocol = GroupProtocol.Consumer });

    /// <summary>Joins and waits for an assignment, because concurrent joins may be reordered.</summary>
    private async Task<GroupReader> JoinAsync(ConsumerConfig config)
    {
        (config.BootstrapServers, config.GroupId) = (_silo.Kafka, GroupId);
        var reader = new GroupReader(config, "t");
        _readers.Add(reader);
        await Poll.UntilAsync(() => reader.Partitions.Count > 0);
        return reader;
    }

    // For a test that kills the silo.
    private async Task<SiloProcess> MoveToProcessAsync()
    {
        await _silo.DisposeAsync();
        SiloProcess process = await SiloProcess.StartAsync(_directory.Path, [.. Options, QuorumAddresses.Pin("Kafka:Endpoint")]);
        _silo = process;
        return process;
    }
}
