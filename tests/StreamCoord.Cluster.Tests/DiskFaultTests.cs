using System.Net;
using Confluent.Kafka;
using Confluent.Kafka.Admin;
using StreamCoord.Cluster.Tests.Faults;
using StreamCoord.Cluster.Tests.Load;
using StreamCoord.Cluster.Tests.Running;
using StreamCoord.TestSupport;

namespace StreamCoord.Cluster.Tests;

/// <summary>Tests client traffic when the disk of one of three silos is full, read-only, corrupt or hangs.</summary>
[Collection(nameof(OneCluster))]
public sealed class DiskFaultTests(SharedCluster shared, ITestOutputHelper output)
{
    private const int SegmentsMin = 4;
    private const string SegmentBytes = "4096";

    /// <summary>The tree's first replica, which is the leader whenever the others have been down.</summary>
    private const int FullNode = 1;

    [Fact]
    public Task AFullDisk_OfTheLeaderOfTheTreeAndOfAPartition_StopsNoOtherSilo() =>
        shared.RunAsync(async cluster =>
        {
            ClusterNode node = cluster.Node(FullNode);
            await using var disks = new SmallDisks(cluster);
            if (await disks.MoveAsync(node) is not [{ } disk])
            {
                return;
            }
            await LeadTheTreeAsync(cluster, node);
            using Traffic traffic = await Traffic.BeginAsync(cluster, "full", TestSeed.Next());

            disk.Fill();
            foreach (ClusterNode each in cluster.Nodes)
            {
                await TestCluster.AwaitAnswerAsync(each, "/health/problems", $"Node {FullNode}: The disk is full");
            }
            await traffic.AwaitProgressAsync();
            await UseUpReserveAsync(node, disk);
            disk.Fill();
            TimeSpan down = await traffic.AwaitProgressAsync();
            output.WriteLine(
                $"With a full disk on node {node.Number} znodes and every partition are written again after {down.TotalMilliseconds:0} ms."
            );
            await TestCluster.AwaitAnswerAsync(node, "/health/problems", "the reserve is used up");
            Assert.Equal(HttpStatusCode.ServiceUnavailable, (await TestCluster.SendAsync(node, HttpMethod.Get, "/health/ready"))?.Status);
            disk.Free();

            await traffic.CheckAsync();
            await traffic.CheckDisksAsync();
            await disks.MoveBackAsync();
        });

    [Fact]
    public Task AHungDisk_IsNamedByEverySilo_AndWritesResumeWithoutIt() =>
        shared.RunAsync(async cluster =>
        {
            ClusterNode node = cluster.Node(FullNode);
            await using var disks = new SmallDisks(cluster, areOnDevices: true);
            if (await disks.MoveAsync(node) is not [{ } disk])
            {
                return;
            }
            await LeadTheTreeAsync(cluster, node);
            using Traffic traffic = await Traffic.BeginAsync(cluster, "hung", TestSeed.Next());

            await disk.HangWhileAsync(async () =>
            {
                TimeSpan down = await traffic.AwaitProgressAsync();
                output.WriteLine($"With a hung disk, znodes and every partition are written again after {down.TotalMilliseconds:0} ms.");
                Assert.True(down < RealTime.Limit(seconds: 10), $"Writes resumed after {down}.");
                foreach (ClusterNode each in cluster.Nodes)
                {
                    await TestCluster.AwaitAnswerAsync(
                        each,
                        "/health/problems",
                        $"Node {FullNode}: The disk of .* has not completed a write"
                    );
                }
                Assert.Equal(
                    HttpStatusCode.ServiceUnavailable,
                    (await TestCluster.SendAsync(node, HttpMethod.Get, "/health/ready"))?.Status
                );
                await TestCluster.AwaitAnswerAsync(cluster.Node(2), "/v1/brokers/3/safe-to-stop", "\"is_safe\":false.*until broker 1");
                if (cluster.Kind == StoreKind.Quorum)
                {
                    await TestCluster.AwaitAnswerAsync(cluster.Node(2), "/v1/quorum", "\"is_disk_failing\":true");
                }
                await ManageTopicsAsync(cluster, "hung");
            });

            await cluster.AwaitWholeAsync();
            await TestCluster.AwaitAnswerAsync(cluster.Node(3), "/health/safe-to-stop", "safe to stop");
            await traffic.CheckAsync();
            await traffic.CheckDisksAsync();
            await disks.MoveBackAsync();
        });

    [Fact]
    public Task AReadOnlyDisk_StopsNeitherWritesNorChangesOfTopics() =>
        shared.RunAsync(async cluster =>
        {
            ClusterNode node = cluster.Node(FullNode);
            await using var disks = new SmallDisks(cluster, areOnDevices: true);
            if (await disks.MoveAsync(node) is not [{ } disk])
            {
                return;
            }
            await LeadTheTreeAsync(cluster, node);
            using Traffic traffic = await Traffic.BeginAsync(cluster, "read-only", TestSeed.Next());

            await disk.BecomeReadOnlyAsync();
            await traffic.AwaitProgressAsync();
            string problem = $"Node {FullNode}: The disk of .* fails writes: .*Read-only file system";
            await TestCluster.AwaitAnswerAsync(node, "/health/problems", problem);
            await TestCluster.AwaitAnswerAsync(cluster.Node(2), "/v1/overview", problem);
            await ManageTopicsAsync(cluster, "read-only");
            await Task.WhenAll(cluster.Nodes.Select(each => TestCluster.AwaitAnswerAsync(each, "/health/problems", problem)));
            await WriteUnreplicatedTopicAsync(cluster);

            await node.KillAsync();
            await disk.RemountAsync();
            await StartAsync(cluster, node);
            await traffic.CheckAsync();
            await traffic.CheckDisksAsync();
            await disks.MoveBackAsync();
        });

    /// <summary>Applies each kind of damage to a partition of its own, so that one restart tests them all.</summary>
    [Fact]
    public Task ADamagedFollower_LosesNothingThatWasAcknowledged() =>
        shared.RunAsync(async cluster =>
        {
            const string Topic = "damaged";
            int seed = TestSeed.Next();
            ClusterNode damaged = cluster.Nodes[new Random(seed).Next(TestCluster.NodeCount)];
            output.WriteLine($"Node {damaged.Number} is damaged.");
            // It is the preferred leader, so an election can restore its leadership.
            await CreateTopicsAsync(cluster, [Topic, Traffic.KafkaTopicOf(Topic)], damaged);
            using Traffic traffic = await Traffic.BeginAsync(cluster, Topic, seed);
            (string Topic, string TopicId, int Index)[] partitions =
            [
                .. Enumerable.Range(0, Traffic.Partitions).Select(index => (Topic, traffic.TopicId, index)),
                .. Enumerable.Range(0, Traffic.Partitions).Select(index => (traffic.Kafka.Topic, traffic.KafkaTopicId, index)),
            ];
            await Poll.UntilAsync(() =>
                !partitions.Any(partition => damaged.FindSegments(partition.TopicId, partition.Index).Length < SegmentsMin)
            );

            await damaged.KillAsync();
            foreach ((int i, DiskDamageKind kind) in Enum.GetValues<DiskDamageKind>().Index())
            {
                DiskDamage.Do(kind, damaged, partitions[i].TopicId, partitions[i].Index);
                output.WriteLine($"{partitions[i]}: {kind}");
            }
            await traffic.AwaitProgressAsync();
            await StartAsync(cluster, damaged);
            await traffic.EndAsync();

            await ElectPreferredAsync(cluster, [.. partitions.Select(each => new Confluent.Kafka.TopicPartition(each.Topic, each.Index))]);
            await traffic.CheckAsync();
            await traffic.CheckDisksAsync();
        });

    // Creates, writes and deletes a topic, and configures an existing one.
    private static async Task ManageTopicsAsync(TestCluster cluster, string existing)
    {
        string topics = $"{await cluster.FindClusterPathAsync()}/topics";
        await cluster.SendUntilAsync(
            HttpMethod.Post,
            topics,
            $$"""{"topic_name":"while-{{existing}}"}""",
            HttpStatusCode.Created,
            HttpStatusCode.BadRequest
        );
        await cluster.SendUntilAsync(HttpMethod.Put, $"/v1/topics/while-{existing}/records:import", "record", HttpStatusCode.OK);
        await cluster.SendUntilAsync(
            HttpMethod.Put,
            $"{topics}/{existing}/configs/retention.bytes",
            """{"value":"1000000000"}""",
            HttpStatusCode.NoContent
        );
        await cluster.SendUntilAsync(HttpMethod.Delete, $"{topics}/while-{existing}", null, HttpStatusCode.NoContent);
    }

    // With a partition for each silo, one would be on the failing disk unless that is avoided.
    private static async Task WriteUnreplicatedTopicAsync(TestCluster cluster)
    {
        const string Topic = """{"topic_name":"unreplicated","partitions_count":3,"replication_factor":1}""";
        string topics = $"{await cluster.FindClusterPathAsync()}/topics";
        await cluster.SendUntilAsync(HttpMethod.Post, topics, Topic, HttpStatusCode.Created, HttpStatusCode.BadRequest);
        for (int partition = 0; partition < TestCluster.NodeCount; partition++)
        {
            string record = $$"""{"partition_id":{{partition}}}""";
            HttpAnswer written = await cluster.SendUntilAsync(HttpMethod.Post, $"{topics}/unreplicated/records", record, HttpStatusCode.OK);
            Assert.True(written.Json.TryGetProperty("offset", out _), written.Body);
        }
        await cluster.SendUntilAsync(HttpMethod.Delete, $"{topics}/unreplicated", null, HttpStatusCode.NoContent);
    }

    private static IAdminClient Connect(TestCluster cluster) =>
        new AdminClientBuilder(new AdminClientConfig { BootstrapServers = string.Join(',', cluster.Nodes.Select(node => node.Kafka)) })
            .SetLogHandler((_, _) => { })
            .Build();

    private static async Task CreateTopicsAsync(TestCluster cluster, string[] names, ClusterNode preferredLeader)
    {
        List<int> replicas = [.. cluster.Nodes.OrderBy(node => node != preferredLeader).Select(node => node.Number)];
        await KafkaAppends.AwaitBrokersAsync(cluster);
        using IAdminClient admin = Connect(cluster);
        await admin.CreateTopicsAsync(
            names.Select(name => new TopicSpecification
            {
                Name = name,
                NumPartitions = Traffic.Partitions,
                ReplicationFactor = -1,
                ReplicasAssignments = Enumerable.Range(0, Traffic.Partitions).ToDictionary(index => index, _ => replicas),
                Configs = new() { ["segment.bytes"] = SegmentBytes, ["min.insync.replicas"] = "2" },
            })
        );
    }

    private static async Task ElectPreferredAsync(TestCluster cluster, Confluent.Kafka.TopicPartition[] partitions)
    {
        using IAdminClient admin = Connect(cluster);
        try
        {
            await admin.ElectLeadersAsync(ElectionType.Preferred, partitions);
        }
        catch (KafkaException)
        {
            // The node already leads a partition, or declined it.
        }
    }

    // Takes whatever the node releases. Its writes then succeed until the last pages of its files are full.
    private static async Task UseUpReserveAsync(ClusterNode node, LimitedDisk disk)
    {
        int before = node.Output.Length;
        await Poll.UntilAsync(
            () =>
            {
                string log = node.Output[before..];
                if (
                    log.Contains("the disk failed", StringComparison.Ordinal)
                    && log.Contains("the reserve is used up", StringComparison.Ordinal)
                )
                {
                    return true;
                }
                disk.Fill();
                return false;
            },
            pauseMsMax: 20
        );
    }

    private static async Task StartAsync(TestCluster cluster, ClusterNode node)
    {
        node.Start();
        await cluster.AwaitWholeAsync();
    }

    private static async Task LeadTheTreeAsync(TestCluster cluster, ClusterNode node)
    {
        while (await cluster.FindLeaderAsync(TestCluster.TreeTopicId, 0) is var leader && leader != node)
        {
            await leader.TerminateAsync();
            await StartAsync(cluster, leader);
        }
    }
}
