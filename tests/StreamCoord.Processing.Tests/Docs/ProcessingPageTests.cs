using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.TestingHost;
using StreamCoord.Client;
using StreamCoord.Client.Tests.Clusters;
using StreamCoord.Partitions;
using StreamCoord.Processing.Tests.Clusters;
using StreamCoord.TestSupport;

#pragma warning disable xUnit1051, CA2016 // The examples are app code and have no test cancellation token.

namespace StreamCoord.Processing.Tests.Docs;

/// <summary>Runs the examples of docs/processing.md and checks that the page matches the test code.</summary>
public sealed partial class ProcessingPageTests(StreamCoordFixture coord)
{
    private const string Page = "docs/processing.md";
    private const string Here = "tests/StreamCoord.Processing.Tests/Docs/ProcessingPageTests.cs";

    [Fact]
    public void EveryExample_MatchesTheTestCode()
    {
        string[] examples =
        [
            .. Example().Matches(File.ReadAllText(RepositoryFiles.PathOf(Page))).Select(match => Folded(match.Groups[1].Value)),
        ];
        string here = Folded(File.ReadAllText(RepositoryFiles.PathOf(Here)));
        Assert.Equal(3, examples.Length);
        Assert.All(examples, example => Assert.Contains(example, here));
    }

    [Fact]
    public async Task EveryExample_Runs()
    {
        (string gateway, string clusterId) = (coord.Gateway, coord.ClusterId);
        var builder = new TopologyBuilder();
        KTable<string, string> cities = builder.Table<string, string>("customers", store: "cities"); // customer: city
        KStream<string, string> orders = builder.Stream<string, string>("orders"); // customer: item
        KTable<string, long> perCity = orders.Join(cities, (order, city) => city).GroupBy((customer, city) => city).Count("per-city");
        perCity.To("orders-per-city");
        orders
            .GroupByKey()
            .WindowedBy(TimeWindows.Tumbling(TimeSpan.FromMinutes(1), grace: TimeSpan.FromSeconds(10)))
            .Count("per-minute")
            .ToStream()
            .Filter((window, count) => count > 2)
            .To("busy-customers");
        Topology topology = builder.Build();
        Drive(topology);

        await coord.CreateTopicsAsync(2, "customers", "orders", "orders-per-city", "busy-customers");
        var cluster = new InProcessTestClusterBuilder(1);
        cluster.Options.ConfigureFileLogging = false;
        cluster.Options.InitializeClientOnDeploy = false;
        cluster.ConfigureSilo(
            (_, silo) =>
            {
                silo.Services.AddStreamCoordClient(options => (options.Gateways, options.ClusterId) = ([gateway], clusterId));
                silo.Services.AddStreamCoordProcessing("shop", topology);
            }
        );
        await using InProcessTestCluster app = cluster.Build();
        await app.DeployAsync();
        await SendAsync();
        IHost host = app.Silos[0].SiloHost;

        var processing = host.Services.GetRequiredService<ProcessingClient>();
        StoredValue<long>? count = await processing.GetAsync("shop", perCity, "Paris");
        IReadOnlyList<TaskDescription> tasks = await processing.DescribeTasksAsync("shop");

        Assert.Equal(3, count?.Value);
        Assert.Equal(["0_0", "0_1", "1_0", "1_1"], tasks.Select(task => task.Id));
        await using Consumer busy = coord.Client.ReadAll("busy-customers", partitions: 2, isolation: IsolationLevel.ReadCommitted);
        Assert.Equal(3, Serdes.Int64.Read(Assert.Single(await busy.TakeAsync(1)).Value!.Value.Span));
        await AwaitUsageAsync("orders", "processor 'shop', with 4 tasks and 0 unread records");
        await AwaitUsageAsync("orders-per-city", "processor 'shop'");
    }

    private static void Drive(Topology topology)
    {
        using var driver = new TopologyTestDriver(topology);
        driver.Send("customers", "customer 7", "Paris", timestampMs: 0);
        driver.Send("orders", "customer 7", "2 apples", timestampMs: 1_000);
        driver.Commit();
        Assert.Equal(1, driver.Read<string, long>("orders-per-city").Single().Value);
    }

    // Sends the orders after the task has processed the customer, then waits until all are counted.
    private async Task SendAsync()
    {
        await using Producer producer = coord.Client.CreateProducer();
        await producer.ProduceAsync("customers", OutgoingRecord.Of("customer 7", "Paris"));
        await CommittedAsync("customers", 1);
        for (int i = 0; i < 3; i++)
        {
            await producer.ProduceAsync("orders", OutgoingRecord.Of("customer 7", "2 apples") with { TimestampMs = i });
        }
        await using Consumer counts = coord.Client.ReadAll("orders-per-city", partitions: 2, isolation: IsolationLevel.ReadCommitted);
        await foreach (ConsumedRecord record in counts.ReadAsync(TestContext.Current.CancellationToken))
        {
            if (Serdes.Int64.Read(record.Value!.Value.Span) == 3)
            {
                return;
            }
        }
    }

    // The topic's page in the console names the processor as its reader or writer.
    private Task<string[]> AwaitUsageAsync(string topic, string user) =>
        Poll.ForAsync(
            async () =>
            {
                JsonNode usage = JsonNode.Parse(await coord.Http.GetStringAsync($"/v1/topics/{topic}/usage"))!;
                return usage["writers"]!.AsArray().Concat(usage["readers"]!.AsArray()).Select(each => $"{each!["description"]}").ToArray();
            },
            users => users.Contains(user)
        );

    private Task CommittedAsync(string topic, long offset) =>
        Poll.UntilAsync(async () =>
            (await coord.Client.Groups.ListOffsetsAsync("shop")).Any(committed =>
                committed.Partition.Topic == topic && committed.Offset.Value >= offset
            )
        );

    // Collapses white space, so that indentation and line breaks do not matter.
    private static string Folded(string code) => Blanks().Replace(code, "");

    // Leaves out the complete program, which PageProgramTests compiles.
    [GeneratedRegex("```csharp\n(?!using [A-Z][A-Za-z.]*;)(.*?)```", RegexOptions.Singleline)]
    private static partial Regex Example();

    [GeneratedRegex(@"\s+")]
    private static partial Regex Blanks();
}
