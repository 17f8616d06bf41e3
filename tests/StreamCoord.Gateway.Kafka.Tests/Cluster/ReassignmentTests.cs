using System.Diagnostics;
using System.Globalization;
using Confluent.Kafka;
using Confluent.Kafka.Admin;
using StreamCoord.Gateway.Kafka.Tests.Client;
using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.TestSupport;
using Answer = StreamCoord.Protocol.Kafka.Messages.MetadataResponse.MetadataResponsePartition;
using KafkaPartition = Confluent.Kafka.TopicPartition;

namespace StreamCoord.Gateway.Kafka.Tests.Cluster;

/// <summary>Tests reassignments and leader changes across three silos under client load.</summary>
[Collection(nameof(ThreeSilos))]
[RunsIn(TestTier.Gate)]
public sealed class ReassignmentTests(ThreeSilosFixture cluster, ITestOutputHelper output)
{
    private const int MoreRecords = 50;

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Replicas_AreMovedWhileTheyServe_AndNothingIsLost()
    {
        int[][][] places =
        [
            [
                [1],
                [2],
            ],
            [
                [2],
                [2, 3],
            ],
            [
                [3, 1],
                [1, 3],
            ],
            [
                [1],
                [3],
            ],
        ];
        await CreateAsync("moved", places[0]);
        using var stop = new CancellationTokenSource();
        int[] counts = new int[places[0].Length];
        Task producing = ProduceAsync("moved", counts, stop.Token);

        foreach (int[][] next in places[1..])
        {
            await AwaitMoreAsync(counts);
            for (int partition = 0; partition < next.Length; partition++)
            {
                Assert.Equal(ErrorCode.None, await MoveAsync("moved", partition, next[partition]));
            }
            await cluster.AwaitAsync(3, metadata => IsKept(metadata, next), "moved");
        }
        await AwaitMoreAsync(counts);
        await stop.CancelAsync();
        await producing;

        Assert.Empty(await ListAsync());
        for (int partition = 0; partition < counts.Length; partition++)
        {
            Assert.Equal(Enumerable.Range(0, counts[partition]), Read("moved", partition, counts[partition]));
        }
        await AwaitFilesAsync("moved", places[^1]);
    }

    [Fact]
    public async Task EachReplica_DescribesItsProducers_AndNoOtherBrokerDoes()
    {
        int[] replicas = [1, 2];
        await CreateAsync("producers", [replicas]);
        using var builder = new Records.RecordBatchBuilder
        {
            ProducerId = 7,
            ProducerEpoch = 0,
            BaseSequence = 0,
        };
        builder.Append(TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds(), "key"u8, "value"u8);
        using Partitions.RecordData batch = builder.Build();
        await using KafkaClient leader = await cluster.ConnectAsync(1);
        await Poll.ForAsync(() => DescribeAsync(1), answer => answer.ErrorCode == 0);
        await leader.ProduceAsync(Requests.Produce("producers", batch.Bytes.ToArray()));

        Assert.Equal(7, Assert.Single((await DescribeAsync(2)).ActiveProducers).ProducerId);
        Assert.Equal(ErrorCode.NotLeaderOrFollower, (ErrorCode)(await DescribeAsync(3)).ErrorCode);

        async Task<DescribeProducersResponse.PartitionResponse> DescribeAsync(int node)
        {
            await using KafkaClient client = await cluster.ConnectAsync(node);
            var request = new DescribeProducersRequest { Topics = [new() { Name = "producers", PartitionIndexes = [0] }] };
            return (await client.AskAsync<DescribeProducersRequest, DescribeProducersResponse>(request, 0)).Topics[0].Partitions[0];
        }
    }

    [Fact]
    public async Task Leadership_IsMovedToThePreferredReplica_WhenItIsElected()
    {
        await CreateAsync(
            "elected",
            [
                [2, 1],
            ]
        );
        await cluster.AwaitAsync(
            3,
            metadata =>
                IsKept(
                    metadata,
                    [
                        [2, 1],
                    ]
                ),
            "elected"
        );
        Assert.Equal(ErrorCode.ElectionNotNeeded, await ElectAsync("elected"));
        Assert.Equal(ErrorCode.None, await MoveAsync("elected", 0, [1, 2]));

        Assert.Equal(ErrorCode.None, await ElectAsync("elected"));

        MetadataResponse metadata = await cluster.AwaitAsync(
            3,
            metadata =>
                IsKept(
                    metadata,
                    [
                        [1, 2],
                    ]
                ),
            "elected"
        );
        Assert.Equal(1, metadata.Topics.Single().Partitions.Single().LeaderId);
    }

    /// <summary>
    /// The first coordinator gets no request while the other one serves, so no failed append tells it that it was replaced.
    /// </summary>
    [Fact]
    public async Task ACoordinator_ThatReturns_KnowsWhatTheOtherOneWrote()
    {
        string id = Enumerable
            .Range(0, 10_000)
            .Select(i => $"returning-{i}")
            .First(each => Groups.CoordinatorTopics.PartitionOf(each, 50) == 0);
        await CreateAsync(
            "returned",
            [
                [1, 2, 3],
            ]
        );
        using IProducer<Null, string> producer = new ProducerBuilder<Null, string>(
            new ProducerConfig { BootstrapServers = cluster.Bootstrap(1), TransactionalId = id }
        ).Build();
        using IConsumer<Ignore, string> consumer = new ConsumerBuilder<Ignore, string>(
            new ConsumerConfig { BootstrapServers = cluster.Bootstrap(1), GroupId = id }
        ).Build();
        (var partition, TimeSpan limit) = (new KafkaPartition("returned", 0), RealTime.Limit(seconds: 60));

        await CoordinateAsync([1, 2, 3]);
        await Task.Run(() => producer.InitTransactions(limit), Cancelled);
        await Task.Run(() => consumer.Commit([new TopicPartitionOffset(partition, 1)]), Cancelled);
        await CoordinateAsync([2, 1, 3]);
        producer.BeginTransaction();
        await producer.ProduceAsync(partition, new() { Value = "0" }, Cancelled);
        await Poll.UntilAsync(async () =>
            await Record.ExceptionAsync(() => Task.Run(() => consumer.Commit([new TopicPartitionOffset(partition, 2)]), Cancelled)) is null
        );
        await CoordinateAsync([1, 2, 3]);

        await Task.Run(() => producer.CommitTransaction(limit), Cancelled);
        Assert.Equal([0], Read("returned", 0, 1));
        Assert.Equal(2, Assert.Single(await Task.Run(() => consumer.Committed([partition], limit), Cancelled)).Offset.Value);

        async Task CoordinateAsync(int[] order)
        {
            foreach (string topic in (string[])["__transaction_state", "__consumer_offsets"])
            {
                await Poll.UntilAsync(async () =>
                    await MoveAsync(topic, 0, order) == ErrorCode.None && await ElectAsync(topic) == ErrorCode.ElectionNotNeeded
                );
            }
        }
    }

    [Fact]
    public async Task Target_ThatIsInvalid_IsRefused()
    {
        await CreateAsync(
            "refused",
            [
                [2, 1],
            ]
        );

        Assert.Equal(ErrorCode.InvalidReplicaAssignment, await MoveAsync("refused", 0, [1, 1]));
        Assert.Equal(ErrorCode.InvalidReplicaAssignment, await MoveAsync("refused", 0, [1, 4]));
        Assert.Equal(ErrorCode.InvalidReplicaAssignment, await MoveAsync("refused", 0, []));
        Assert.Equal(ErrorCode.InvalidReplicationFactor, await MoveAsync("refused", 0, [1], keepsFactor: true));
        Assert.Equal(ErrorCode.NoReassignmentInProgress, await MoveAsync("refused", 0, null));
        Assert.Equal(ErrorCode.InvalidReplicaAssignment, await MoveAsync("__znodes", 0, [1, 2]));
    }

    // True if the first replica is the leader and all replicas are in sync.
    private static bool IsKept(MetadataResponse metadata, int[][] places)
    {
        IReadOnlyList<Answer> partitions = metadata.Topics.Single().Partitions;
        return partitions.Count == places.Length
            && partitions
                .OrderBy(partition => partition.PartitionIndex)
                .Zip(places)
                .All(pair =>
                    pair.First.ReplicaNodes.SequenceEqual(pair.Second)
                    && pair.First.IsrNodes.Order().SequenceEqual(pair.Second.Order())
                    && pair.Second.Contains(pair.First.LeaderId)
                );
    }

    private async Task CreateAsync(string topic, int[][] places)
    {
        using IAdminClient admin = new AdminClientBuilder(new AdminClientConfig { BootstrapServers = cluster.Bootstrap(1) }).Build();
        await admin.CreateTopicsAsync([
            new TopicSpecification
            {
                Name = topic,
                NumPartitions = places.Length,
                ReplicasAssignments = places.Select((nodes, i) => (i, nodes)).ToDictionary(pair => pair.i, pair => pair.nodes.ToList()),
            },
        ]);
    }

    private async Task ProduceAsync(string topic, int[] counts, CancellationToken stopped)
    {
        using IProducer<Null, string> producer = new ProducerBuilder<Null, string>(
            new ProducerConfig
            {
                BootstrapServers = cluster.Bootstrap(2),
                EnableIdempotence = true,
                LingerMs = 1,
            }
        ).Build();
        await Task.WhenAll(
            Enumerable
                .Range(0, counts.Length)
                .Select(async partition =>
                {
                    TimeSpan longest = TimeSpan.Zero;
                    while (!stopped.IsCancellationRequested)
                    {
                        var since = Stopwatch.StartNew();
                        await producer.ProduceAsync(
                            new KafkaPartition(topic, partition),
                            new Message<Null, string> { Value = counts[partition].ToString(CultureInfo.InvariantCulture) },
                            Cancelled
                        );
                        longest = since.Elapsed > longest ? since.Elapsed : longest;
                        counts[partition]++;
                    }
                    output.WriteLine(
                        $"{topic}-{partition}: {counts[partition]} records, the longest wait for one {longest.TotalMilliseconds:F0} ms"
                    );
                })
        );
    }

    private static async Task AwaitMoreAsync(int[] counts)
    {
        int[] before = [.. counts];
        await Poll.UntilAsync(() => counts.Zip(before).All(pair => pair.First >= pair.Second + MoreRecords));
    }

    private List<int> Read(string topic, int partition, int count)
    {
        using IConsumer<Ignore, string> consumer = new ConsumerBuilder<Ignore, string>(
            new ConsumerConfig
            {
                BootstrapServers = cluster.Bootstrap(1),
                GroupId = "none",
                EnablePartitionEof = true,
            }
        ).Build();
        consumer.Assign(new TopicPartitionOffset(new KafkaPartition(topic, partition), Confluent.Kafka.Offset.Beginning));
        List<int> values = [];
        while (values.Count <= count && consumer.Consume(RealTime.Limit(seconds: 30)) is { IsPartitionEOF: false } result)
        {
            values.Add(int.Parse(result.Message.Value, CultureInfo.InvariantCulture));
        }
        return values;
    }

    private async Task<ErrorCode> MoveAsync(string topic, int partition, int[]? target, bool keepsFactor = false)
    {
        await using KafkaClient client = await cluster.ConnectAsync(1);
        var request = new AlterPartitionReassignmentsRequest
        {
            TimeoutMs = 30_000,
            AllowReplicationFactorChange = !keepsFactor,
            Topics =
            [
                new AlterPartitionReassignmentsRequest.ReassignableTopic
                {
                    Name = topic,
                    Partitions =
                    [
                        new AlterPartitionReassignmentsRequest.ReassignablePartition { PartitionIndex = partition, Replicas = target },
                    ],
                },
            ],
        };
        var answer = (await client.AskAsync<AlterPartitionReassignmentsRequest, AlterPartitionReassignmentsResponse>(request, 1))
            .Responses.Single()
            .Partitions.Single();
        output.WriteLine($"{topic}-{partition} to [{string.Join(',', target ?? [])}]: {(ErrorCode)answer.ErrorCode} {answer.ErrorMessage}");
        return (ErrorCode)answer.ErrorCode;
    }

    private async Task<ErrorCode> ElectAsync(string topic)
    {
        await using KafkaClient client = await cluster.ConnectAsync(3);
        var request = new ElectLeadersRequest
        {
            TopicPartitions = [new ElectLeadersRequest.TopicPartitionsData { Topic = topic, Partitions = [0] }],
            TimeoutMs = 30_000,
        };
        var answer = (await client.AskAsync<ElectLeadersRequest, ElectLeadersResponse>(request, 2))
            .ReplicaElectionResults.Single()
            .PartitionResult.Single();
        output.WriteLine($"{topic}: {(ErrorCode)answer.ErrorCode} {answer.ErrorMessage}");
        return (ErrorCode)answer.ErrorCode;
    }

    private async Task<IEnumerable<string>> ListAsync()
    {
        await using KafkaClient client = await cluster.ConnectAsync(2);
        return (
            await client.AskAsync<ListPartitionReassignmentsRequest, ListPartitionReassignmentsResponse>(
                new ListPartitionReassignmentsRequest(),
                0
            )
        ).Topics.Select(topic => topic.Name);
    }

    // A removed replica's files are deleted shortly after the cluster is notified of the removal.
    private async Task AwaitFilesAsync(string topic, int[][] places)
    {
        for (int node = 1; node <= 3; node++)
        {
            int[] kept = [.. Enumerable.Range(0, places.Length).Where(partition => places[partition].Contains(node))];
            await Poll.UntilAsync(async () => (await FindFilesAsync(node, topic)).SequenceEqual(kept));
        }
    }

    private async Task<IEnumerable<int>> FindFilesAsync(int node, string topic)
    {
        await using KafkaClient client = await cluster.ConnectAsync(node);
        DescribeLogDirsResponse response = await client.AskAsync<DescribeLogDirsRequest, DescribeLogDirsResponse>(
            new DescribeLogDirsRequest { Topics = null },
            1
        );
        return response
            .Results.SelectMany(directory => directory.Topics)
            .Where(one => one.Name == topic)
            .SelectMany(one => one.Partitions)
            .Select(partition => partition.PartitionIndex)
            .Order();
    }
}
