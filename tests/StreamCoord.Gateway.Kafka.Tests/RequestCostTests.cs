using System.Globalization;
using System.Security.Cryptography.X509Certificates;
using StreamCoord.Gateway.Kafka.Tests.Client;
using StreamCoord.Logins;
using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;
using StreamCoord.TestSupport.Security;

namespace StreamCoord.Gateway.Kafka.Tests;

/// <summary>Counts what a request costs a silo process, so that a slower path fails without a timed test.</summary>
[RunsIn(TestTier.Soak)]
public sealed class RequestCostTests
{
    /// <summary>A produce writes its segment and index. The write-ahead log adds one cached read and one write.</summary>
    [Theory]
    [InlineData(0, 2.9)]
    [InlineData(16 * 1024 * 1024, 4.9)]
    public async Task ProduceAndFetch_StayWithinTheirBudgets(int walBytes, double produceFileCallsMax)
    {
        using var directory = new TemporaryDirectory();
        await using SiloProcess silo = await SiloProcess.StartAsync(
            directory.Path,
            FormattableString.Invariant($"--StreamCoord:Log:WalBytes={walBytes}")
        );
        await using KafkaClient client = await KafkaClient.ConnectAsync(silo.Kafka);
        await client.CreateTopicAsync("costs");
        byte[] batch = Requests.Batch([.. Enumerable.Repeat(new string('v', 100), 150)]);
        ProduceRequest producing = Requests.Produce("costs", batch);
        FetchRequest fetching = Requests.Fetch("costs", 0, maxBytes: 6 * batch.Length);

        Cost produce = await MeasureAsync(silo, async () => Assert.Equal(0, (await client.ProduceAsync(producing)).ErrorCode));
        Cost fetch = await MeasureAsync(silo, async () =>
            Assert.Equal(6 * batch.Length, (await client.FetchAsync(fetching)).Records!.Value.Length)
        );

        TestContext.Current.TestOutputHelper?.WriteLine($"produce {produce}, fetch {fetch}");
        Assert.InRange(produce.AllocatedBytes, 1, 6_000);
        Assert.InRange(produce.WorkItems, 0, 0.9);
        Assert.InRange(produce.FileCalls, 1, produceFileCallsMax);
        Assert.InRange(fetch.AllocatedBytes, 1, 6_000);
        Assert.InRange(fetch.WorkItems, 0, 0.9);
        Assert.InRange(fetch.FileCalls, 1, 16);
        // Linux counts the bytes of sendfile as written, but not those of send.
        Assert.InRange(fetch.WrittenBytes, 3 * batch.Length, 7 * batch.Length);
    }

    /// <summary>
    /// A record for four waiting readers of 200 partitions needs no pool thread, and is read once. Without a session, most of the memory is
    /// for the partitions that each request names.
    /// </summary>
    [Theory]
    [InlineData(false, true, 50_000)]
    [InlineData(true, true, 50_000)]
    [InlineData(false, false, 250_000)]
    [RunsIn(TestTier.Gate)]
    public async Task ARecordForWaitingReaders_StaysWithinItsBudget(bool usesTls, bool hasSessions, int allocatedBytesMax)
    {
        const int Partitions = 200;
        using var directory = new TemporaryDirectory();
        using var authority = new TestAuthority();
        using X509Certificate2 certificate = authority.Issue("CN=silo", directory.Combine("silo.pem"), directory.Combine("silo.key"));
        string[] tls =
        [
            "--StreamCoord:Kafka:Security=Ssl",
            $"--StreamCoord:Tls:CertificatePath={directory.Combine("silo.pem")}",
            $"--StreamCoord:Tls:KeyPath={directory.Combine("silo.key")}",
        ];
        await using SiloProcess silo = await SiloProcess.StartAsync(
            directory.Combine("data"),
            [$"--StreamCoord:Topics:DefaultPartitions={Partitions}", "--StreamCoord:Log:WalBytes=0", .. usesTls ? tls : []]
        );
        KafkaClient[] clients = await Task.WhenAll(
            Enumerable
                .Range(0, 5)
                .Select(_ =>
                    usesTls
                        ? KafkaClient.ConnectAsync(
                            silo.Kafka,
                            new CertificateTrust([certificate]).Apply(new() { TargetHost = "localhost" })
                        )
                        : KafkaClient.ConnectAsync(silo.Kafka)
                )
        );
        await clients[0].CreateTopicAsync("costs");
        TailReader[] readers = [.. clients[1..].Select(client => new TailReader(client, "costs", Partitions, hasSessions))];
        ProduceRequest producing = Requests.Produce("costs", Requests.Batch("v"));

        Cost cost = await MeasureAsync(
            silo,
            () => Task.WhenAll([.. readers.Select(reader => reader.FetchAsync(int.MaxValue)), clients[0].ProduceAsync(producing)]),
            step: 200
        );

        await Task.WhenAll(clients.Select(client => client.DisposeAsync().AsTask()));
        TestContext.Current.TestOutputHelper?.WriteLine($"{cost}");
        Assert.InRange(cost.AllocatedBytes, 1, allocatedBytesMax);
        Assert.InRange(cost.WorkItems, 0, 0.9);
        Assert.InRange(cost.FileCalls, 1, 4.5);
    }

    /// <summary>The budget for work items is for the silos' timers. A push through Orleans takes several on each side.</summary>
    [Fact]
    public async Task AReplicatedProduce_StaysWithinItsBudget()
    {
        using var directory = new TemporaryDirectory();
        string[] options =
        [
            $"--StreamCoord:Cluster:Nodes={QuorumAddresses.Choose(2)}",
            "--StreamCoord:Cluster:ProbeTimeoutMs=10000",
            "--StreamCoord:Balance:Mode=Off",
            "--StreamCoord:Groups:OffsetsPartitions=1",
            "--StreamCoord:Transactions:StatePartitions=1",
        ];
        await using SiloProcess one = SiloProcess.Launch(directory.Combine("1"), [.. options, "--StreamCoord:NodeId=1"]);
        await using SiloProcess two = SiloProcess.Launch(directory.Combine("2"), [.. options, "--StreamCoord:NodeId=2"]);
        await Task.WhenAll(one.AwaitServingAsync(directory.Combine("1")), two.AwaitServingAsync(directory.Combine("2")));
        await using KafkaClient client = await KafkaClient.ConnectAsync(one.Kafka);
        var creating = new CreateTopicsRequest
        {
            TimeoutMs = 60_000,
            Topics =
            [
                new()
                {
                    Name = "costs",
                    NumPartitions = -1,
                    ReplicationFactor = -1,
                    Assignments = [new() { BrokerIds = [1, 2] }],
                },
            ],
        };
        ProduceRequest producing = Requests.Produce("costs", Requests.Batch([.. Enumerable.Repeat(new string('v', 100), 150)]));
        await Poll.ForAsync(
            () => client.AskAsync<CreateTopicsRequest, CreateTopicsResponse>(creating, 4),
            created => created.Topics[0].ErrorCode == 0
        );
        await Poll.ForAsync(() => client.ProduceAsync(producing), produced => produced.ErrorCode == 0);
        await one.WaitForOutputAsync("Opened a connection for pushes");

        Cost leader = await MeasureAsync(one, ProduceAsync);
        Cost follower = await MeasureAsync(two, ProduceAsync);

        TestContext.Current.TestOutputHelper?.WriteLine($"leader {leader}, follower {follower}");
        Assert.InRange(leader.AllocatedBytes, 1, 16_000);
        Assert.InRange(leader.WorkItems, 0, 2.9);
        Assert.InRange(follower.AllocatedBytes, 1, 10_000);
        Assert.InRange(follower.WorkItems, 0, 2.9);
        Assert.InRange(follower.FileCalls, 1, 4.9);

        async Task ProduceAsync() => Assert.Equal(0, (await client.ProduceAsync(producing)).ErrorCode);
    }

    // Startup and background work only add to the counters, so the lowest value of several rounds is the request's own.
    private static async Task<Cost> MeasureAsync(SiloProcess silo, Func<Task> request, int step = 500)
    {
        List<double[]> rounds = [];
        double[]? before = null;
        for (int count = step; rounds.Count < 4; count += step)
        {
            for (int i = 0; i < step; i++)
            {
                await request();
            }
            // The metrics endpoint briefly caches its response, so a round lasts until the allocation counter changes.
            double[] after = await ReadCountersAsync(silo);
            if (after[0] != before?[0])
            {
                rounds.Add([.. after.Zip(before ?? after, (end, start) => (end - start) / count)]);
                (before, count) = (after, 0);
            }
        }
        return new Cost(Lowest(0), Lowest(1), Lowest(2), Lowest(3));

        double Lowest(int counter) => rounds.Skip(1).Min(round => round[counter]);
    }

    private static async Task<double[]> ReadCountersAsync(SiloProcess silo)
    {
        string[] lines =
        [
            .. (await silo.Http.GetStringAsync("/metrics")).Split('\n'),
            .. await File.ReadAllLinesAsync($"/proc/{silo.Id}/io"),
        ];
        return
        [
            Read("dotnet_gc_heap_total_allocated"),
            Read("dotnet_thread_pool_work_item_count"),
            Read("syscr") + Read("syscw"),
            Read("wchar"),
        ];

        double Read(string name) =>
            double.Parse(lines.Single(line => line.StartsWith(name, StringComparison.Ordinal)).Split(' ')[1], CultureInfo.InvariantCulture);
    }

    private sealed record Cost(double AllocatedBytes, double WorkItems, double FileCalls, double WrittenBytes);
}
