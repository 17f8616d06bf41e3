using System.Text.Json;
using Confluent.Kafka;
using Confluent.Kafka.Admin;
using StreamCoord.Cluster.Tests.Faults;
using StreamCoord.Cluster.Tests.Load;
using StreamCoord.Cluster.Tests.Running;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Databases;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Cluster.Tests;

/// <summary>
/// Cuts the power of silos on ext4, while they append, roll and compact. A producer with acks=1 is the control: it must lose records.
/// </summary>
public sealed class PowerCutTests(PostgreSqlServer server, ITestOutputHelper output)
{
    private const int CutsMin = 6;
    private const int CutsMax = 30;
    private const string NoMounts = "This process may not mount a loop device.";

    private static readonly string[] Options = ["--StreamCoord:Log:MaintenanceIntervalMs=1000"];

    private readonly Random _random = new(TestSeed.Next());
    private readonly KeyedAppends _plain = new("plain", Acks.All);
    private readonly KeyedAppends _compacted = new("compacted", Acks.All);
    private readonly KeyedAppends _control = new("control", Acks.Leader);
    private int _cuts;

    private KeyedAppends[] Loads => [_plain, _compacted, _control];

    private bool NeedsCut => _cuts < CutsMin || _control.Lost == 0;

    [Fact]
    public async Task OneSilo_KeepsWhatItHasAcknowledgedToAcksAll()
    {
        using var directory = new TemporaryDirectory();
        await using LimitedDisk? disk = await LimitedDisk.TryMountAsync(directory.Combine("disk"), isOnDevice: true);
        Assert.SkipWhen(disk is null, NoMounts);
        while (true)
        {
            await using SiloProcess silo = await SiloProcess.StartAsync(directory.Combine("disk/data"), Options);
            await (_cuts == 0 ? CreateTopicsAsync(silo.Kafka, replicas: 1) : CheckAsync(silo.Kafka, silo.Http));
            AssertNoDamage(silo.Output);
            if (!NeedsCut)
            {
                return;
            }
            await WriteAndCutAsync(silo.Kafka, silo.KillAsync, [disk]);
        }
    }

    [Fact]
    public async Task ThreeSilosAtOnce_KeepWhatTheyHaveAcknowledgedToAcksAll()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(server, TestCluster.SelectedStore ?? StoreKind.Quorum, Options);
        await using var small = new SmallDisks(cluster, areOnDevices: true);
        IReadOnlyList<LimitedDisk> disks = await small.MoveAsync(cluster.Nodes);
        Assert.SkipWhen(disks.Count == 0, NoMounts);
        string servers = string.Join(',', cluster.Nodes.Select(node => node.Kafka));
        await KafkaAppends.AwaitBrokersAsync(cluster);
        await CreateTopicsAsync(servers, TestCluster.NodeCount);
        while (NeedsCut)
        {
            await WriteAndCutAsync(servers, cluster.KillAllAsync, disks);
            cluster.StartAll();
            await cluster.AwaitWholeAsync();
            await CheckAsync(servers, cluster.Nodes[0].Http!);
            Assert.All(cluster.Nodes, node => AssertNoDamage(node.Output));
        }
        await cluster.KillAllAsync();
    }

    private static void AssertNoDamage(string log) =>
        Assert.Equal(
            "",
            string.Join(
                '\n',
                log.Split('\n')
                    .Where(line =>
                        line.Contains("damaged", StringComparison.Ordinal) || line.Contains("cannot be read:", StringComparison.Ordinal)
                    )
            )
        );

    private async Task CreateTopicsAsync(string servers, short replicas)
    {
        using IAdminClient admin = new AdminClientBuilder(new AdminClientConfig { BootstrapServers = servers }).Build();
        await admin.CreateTopicsAsync(
            Loads.Select(load => new TopicSpecification
            {
                Name = load.Topic,
                NumPartitions = KeyedAppends.Partitions,
                ReplicationFactor = replicas,
                Configs =
                    load == _compacted
                        ? new()
                        {
                            ["cleanup.policy"] = "compact",
                            ["segment.ms"] = "100",
                            ["min.cleanable.dirty.ratio"] = "0",
                        }
                        : [],
            })
        );
    }

    private async Task WriteAndCutAsync(string servers, Func<Task> kill, IReadOnlyList<LimitedDisk> disks)
    {
        Assert.True(_cuts++ < CutsMax, "The control has lost nothing, so the cuts prove nothing.");
        using var stop = new CancellationTokenSource();
        int[] goals = [.. Loads.Select(load => load.Acknowledged + _random.Next(1_000, 6_000))];
        Task writing = Task.WhenAll(Loads.Select(load => Task.Run(() => load.RunAsync(servers, stop.Token))));
        try
        {
            await Poll.UntilAsync(
                () => Loads.Zip(goals).All(pair => pair.First.Acknowledged >= pair.Second),
                limit: TestCluster.WholeLimit,
                state: () => string.Join(", ", Loads.Zip(goals, (load, goal) => $"'{load.Topic}' has {load.Acknowledged} of {goal}"))
            );
            await kill();
            await Task.WhenAll(disks.Select(disk => disk.CutPowerAsync()));
        }
        finally
        {
            await stop.CancelAsync();
            await writing;
        }
    }

    private async Task CheckAsync(string servers, HttpClient http)
    {
        foreach (KeyedAppends load in Loads)
        {
            int lost = await Task.Run(() => load.CountNewlyLost(servers));
            output.WriteLine($"Cut {_cuts}: '{load.Topic}' lost {lost} records. {load.Acknowledged} were acknowledged so far.");
            for (int partition = 0; partition < KeyedAppends.Partitions; partition++)
            {
                await VerifyAsync(http, new Uri($"/v1/topics/{load.Topic}/partitions/{partition}/verification", UriKind.Relative));
            }
        }
        Assert.Equal((0, 0), (_plain.Lost, _compacted.Lost));
    }

    // The request fails while the leadership moves.
    private static Task VerifyAsync(HttpClient http, Uri uri) =>
        Poll.UntilAsync(async () =>
        {
            using HttpResponseMessage response = await http.GetAsync(uri);
            if (response.IsSuccessStatusCode)
            {
                Assert.Empty((await response.Content.ReadFromJsonAsync<JsonElement>()).GetProperty("damage").EnumerateArray());
            }
            return response.IsSuccessStatusCode;
        });
}
