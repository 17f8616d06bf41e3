using Confluent.Kafka;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using StreamCoord.Cluster.Tests.Load;
using StreamCoord.Cluster.Tests.Running;
using StreamCoord.Groups;
using StreamCoord.TestSupport;
using StreamCoord.Topics;

namespace StreamCoord.Cluster.Tests;

/// <summary>Tests exactly-once processing while the groups' coordinators change for routine reasons, without any failure.</summary>
[Collection(nameof(OneCluster))]
public sealed class CoordinatorMoveTests(SharedCluster shared, ITestOutputHelper output)
{
    private const string Input = "to-transform";
    private const string Output = "transformed";
    private const int Producers = 10;
    private const int Elections = 200;
    private const int Moves = 20;
    private const int RecordsPerPartition = 10_000;

    [Fact]
    public Task ATransformLoop_StaysExact_ThroughElectionsAndMoves() =>
        shared.RunAsync(async cluster =>
        {
            int seed = TestSeed.Next();
            string servers = string.Join(',', cluster.Nodes.Select(node => node.Kafka));
            await cluster.CreateTopicAsync(Input, Producers * TransformLoop.Partitions);
            await cluster.CreateTopicAsync(Output, 1);
            await KafkaAppends.AwaitBrokersAsync(cluster);
            await Task.Run(() => Fill(servers));
            using IHost host = await Leaders.ConnectAsync(cluster);
            ITopicGrain offsets = host
                .Services.GetRequiredService<IGrainFactory>()
                .GetGrain<ITopicGrain>(CoordinatorTopics.ConsumerOffsets);
            using var stop = new CancellationTokenSource();
            TransformLoop[] loops =
            [
                .. Enumerable.Range(0, Producers).Select(number => new TransformLoop(servers, Input, Output, number, seed)),
            ];
            Task[] running =
            [
                .. loops.Select(loop =>
                    Task.Factory.StartNew(
                        () => loop.Run(stop.Token),
                        CancellationToken.None,
                        TaskCreationOptions.LongRunning,
                        TaskScheduler.Default
                    )
                ),
            ];
            try
            {
                var random = new Random(seed);
                for (int election = 0; election < Elections && !running.Any(loop => loop.IsCompleted); election++)
                {
                    await ChangeLeaderAsync(offsets, random, movesFirst: election % (Elections / Moves) == 0);
                    int ended = loops.Sum(loop => loop.Ended);
                    await Poll.UntilAsync(() =>
                        loops.Sum(loop => loop.Ended) >= ended + Producers || running.Any(loop => loop.IsCompleted)
                    );
                }
            }
            finally
            {
                await stop.CancelAsync();
                await Task.WhenAll(running);
            }

            string[] expected = [.. loops.SelectMany(loop => loop.Copied).Order(StringComparer.Ordinal)];
            output.WriteLine($"{expected.Length} of {loops.Sum(loop => loop.Ended)} transactions have committed.");
            Assert.Equal(expected, (await Task.Run(() => ReadOutput(servers))).Order(StringComparer.Ordinal));
            await host.StopAsync();
        });

    // A move takes the partition off its leader, which then gets it back.
    private static async Task ChangeLeaderAsync(ITopicGrain topic, Random random, bool movesFirst)
    {
        IReadOnlyList<PartitionAssignment> all = (await topic.Describe()).Topic!.Partitions;
        PartitionAssignment before = all[random.Next(all.Count)];
        NodeId[] others = [.. before.Replicas.Where(node => node != before.Leader)];
        random.Shuffle(others);
        if (movesFirst)
        {
            await topic.AssignAsync(before.Partition, others);
        }
        await topic.ElectAsync(before.Partition, movesFirst ? [before.Leader, .. others] : [.. others, before.Leader]);
    }

    private static void Fill(string servers)
    {
        var config = new ProducerConfig
        {
            BootstrapServers = servers,
            EnableIdempotence = true,
            BatchNumMessages = 100,
        };
        using IProducer<Null, string> producer = new ProducerBuilder<Null, string>(config).SetLogHandler((_, _) => { }).Build();
        for (int partition = 0; partition < Producers * TransformLoop.Partitions; partition++)
        {
            for (int offset = 0; offset < RecordsPerPartition; offset++)
            {
                producer.Produce(
                    new Confluent.Kafka.TopicPartition(Input, partition),
                    new() { Value = TransformLoop.ValueOf(partition, offset) }
                );
            }
            Assert.Equal(0, producer.Flush(TestCluster.WholeLimit));
        }
    }

    // A consumer gets the record that is appended here only after all transactions have ended.
    private static List<string> ReadOutput(string servers)
    {
        const string Last = "last";
        using IProducer<Null, string> producer = new ProducerBuilder<Null, string>(
            new ProducerConfig { BootstrapServers = servers }
        ).Build();
        producer.Produce(Output, new() { Value = Last });
        using IConsumer<Null, string> consumer = new ConsumerBuilder<Null, string>(
            new ConsumerConfig
            {
                BootstrapServers = servers,
                GroupId = Output,
                EnableAutoCommit = false,
            }
        ).Build();
        consumer.Assign(new TopicPartitionOffset(Output, 0, 0));
        List<string> values = [];
        while (consumer.Consume(TestCluster.WholeLimit).Message.Value is var value and not Last)
        {
            values.Add(value);
        }
        return values;
    }
}
