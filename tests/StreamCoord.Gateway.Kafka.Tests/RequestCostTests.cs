using System.Globalization;
using StreamCoord.Gateway.Kafka.Tests.Client;
using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Gateway.Kafka.Tests;

/// <summary>Counts what a request costs a silo process, so that a slower path fails without a timed test.</summary>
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

    // Startup and background work only add to the counters, so the lowest value of several rounds is the request's own.
    private static async Task<Cost> MeasureAsync(SiloProcess silo, Func<Task> request)
    {
        const int Step = 500;
        List<double[]> rounds = [];
        double[]? before = null;
        for (int count = Step; rounds.Count < 4; count += Step)
        {
            for (int i = 0; i < Step; i++)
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
