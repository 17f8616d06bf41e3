using System.Net;
using Confluent.Kafka;
using StreamCoord.Cluster.Tests.Load;
using StreamCoord.Cluster.Tests.Running;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Cluster.Tests;

/// <summary>
/// Three silos are first the source of a single silo, and then its mirror. Leaders are killed on both sides in both roles.
/// </summary>
[Collection(nameof(OneCluster))]
public sealed class MirrorTests(SharedCluster shared)
{
    private const string Topic = "mirrored";
    private const string Mirror = "/v1/mirrors/other";
    private const int Partitions = 3;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public Task AFailoverAndTheWayBack_LoseAndRepeatNothing() =>
        shared.RunAsync(async cluster =>
        {
            using var directory = new TemporaryDirectory();
            SiloPlace place = cluster.Network?.PlaceOf(1) ?? SiloPlace.Loopback;
            string brokers = string.Join(',', cluster.Nodes.Select(node => node.Kafka));
            string topicId = await cluster.CreateTopicAsync(Topic, Partitions);
            await KafkaAppends.AwaitBrokersAsync(cluster);
            var history = new AppendHistory(Topic);
            using var enough = CancellationTokenSource.CreateLinkedTokenSource(Stop);
            Task writing = new KafkaAppends(cluster, history, Partitions, TestSeed.Next()).RunAsync(enough.Token);
            await using (SiloProcess killed = SiloProcess.Launch(place, directory.Path))
            {
                await killed.AwaitServingAsync(directory.Path);
                (
                    await killed.Http.PutAsync(Mirror, new StringContent(DefinitionOf(brokers), null, "application/json"), Stop)
                ).EnsureSuccessStatusCode();
                await MoveAsync(killed, "sync");
                await WithoutLeaderAsync(() => MoveAsync(killed, "sync"));
                await killed.KillAsync();
            }
            await using SiloProcess single = SiloProcess.Launch(place, directory.Path);
            await single.AwaitServingAsync(directory.Path);
            await MoveAsync(single, "sync");
            await Poll.UntilAsync(async () => (await single.Http.GetStringAsync("/metrics", Stop)).Contains("streamcoord_mirror_lag{"));
            await MoveAsync(single, "failover");
            int copiedAtMost = history.Sent.Count;
            await Poll.UntilAsync(() => history.Acknowledged.Count > copiedAtMost + 30);
            await enough.CancelAsync();
            await writing;
            await ProduceAsync(single.Kafka, "after the failover");

            await cluster.SendUntilAsync(HttpMethod.Put, Mirror, DefinitionOf(single.Kafka), HttpStatusCode.OK);
            await SendAsync("resync");
            await SendAsync("sync");
            await ProduceAsync(single.Kafka, "while the leader is killed");
            await WithoutLeaderAsync(async () =>
            {
                await SendAsync("promote");
                // A former follower serves this, so its tail was replaced too.
                Assert.Equal(await ReadAsync(single.Kafka, Topic), await ReadAsync(brokers, Topic));
            });
            await cluster.SendUntilAsync(HttpMethod.Delete, Mirror, null, HttpStatusCode.OK, HttpStatusCode.NotFound);
            await ProduceAsync(brokers, "back");

            HashSet<(int, long, string)> kept = [.. await ReadAsync(brokers, Topic)];
            string[] saved = [.. (await ReadAsync(brokers, $"{Topic}.unmirrored")).Select(record => record.Value).Order()];
            Assert.Equal(
                history.Acknowledged.Where(one => !kept.Contains((one.Partition, one.Offset, one.Value))).Select(one => one.Value).Order(),
                saved
            );
            Assert.Equal(history.Acknowledged.Count + (3 * Partitions), kept.Count + saved.Length);
            string savedTopic = $"{await cluster.FindClusterPathAsync()}/topics/{Topic}.unmirrored";
            HttpAnswer described = await cluster.SendUntilAsync(HttpMethod.Get, savedTopic, null, HttpStatusCode.OK);
            Assert.Equal(TestCluster.NodeCount, described.Json.GetProperty("replication_factor").GetInt32());

            Task SendAsync(string verb) => cluster.SendUntilAsync(HttpMethod.Post, $"{Mirror}:{verb}", null, HttpStatusCode.OK);

            async Task WithoutLeaderAsync(Func<Task> action)
            {
                ClusterNode leader = await cluster.FindLeaderAsync(topicId, 0);
                await leader.KillAsync();
                await action();
                leader.Start();
                await cluster.AwaitWholeAsync();
            }
        });

    private static string DefinitionOf(string servers) =>
        $$"""{"source":{"bootstrap_servers":"{{servers}}"},"topics":["{{Topic}}"],"excluded_topics":["_schemas"],"acls":false}""";

    private static async Task MoveAsync(SiloProcess silo, string verb)
    {
        using HttpResponseMessage response = await silo.Http.PostAsync($"{Mirror}:{verb}?timeout_ms=55000", null, Stop);
        Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync(Stop));
    }

    private static async Task ProduceAsync(string servers, string value)
    {
        using IProducer<Null, string> producer = new ProducerBuilder<Null, string>(
            new ProducerConfig { BootstrapServers = servers, EnableIdempotence = true }
        ).Build();
        await Task.WhenAll(
            Enumerable
                .Range(0, Partitions)
                .Select(partition =>
                    producer.ProduceAsync(new Confluent.Kafka.TopicPartition(Topic, partition), new() { Value = value }, Stop)
                )
        );
    }

    private static Task<(int Partition, long Offset, string Value)[]> ReadAsync(string servers, string topic) =>
        Task.Run(
            () =>
            {
                var config = new ConsumerConfig
                {
                    BootstrapServers = servers,
                    GroupId = Topic,
                    EnableAutoCommit = false,
                    EnablePartitionEof = true,
                    FetchWaitMaxMs = 10,
                };
                using IConsumer<Null, string> consumer = new ConsumerBuilder<Null, string>(config).SetLogHandler((_, _) => { }).Build();
                consumer.Assign(
                    Enumerable
                        .Range(0, Partitions)
                        .Select(partition => new TopicPartitionOffset(topic, partition, Confluent.Kafka.Offset.Beginning))
                );
                (List<(int, long, string)> records, HashSet<int> ended) = ([], []);
                while (ended.Count < Partitions && consumer.Consume(TestCluster.WholeLimit) is { } read)
                {
                    if (read.IsPartitionEOF)
                    {
                        ended.Add(read.Partition);
                    }
                    else
                    {
                        records.Add((read.Partition, read.Offset, read.Message.Value));
                    }
                }
                return records.Order().ToArray();
            },
            Stop
        );
}
