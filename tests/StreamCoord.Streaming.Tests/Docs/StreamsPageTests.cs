using System.Text.RegularExpressions;
using Orleans.TestingHost;
using StreamCoord.Streaming.Tests.Clusters;
using StreamCoord.TestSupport;

namespace StreamCoord.Streaming.Tests.Docs;

/// <summary>Runs the examples of docs/streams.md and checks that the page matches the test code.</summary>
public sealed partial class StreamsPageTests(TopicsFixture topics)
{
    [Fact]
    public void EveryExample_MatchesTheTestCode()
    {
        string[] examples =
        [
            .. Example()
                .Matches(File.ReadAllText(RepositoryFiles.PathOf("docs/streams.md")))
                .Select(match => Folded(match.Groups[1].Value)),
        ];
        string here = string.Concat(
            Directory
                .GetFiles(RepositoryFiles.PathOf("tests/StreamCoord.Streaming.Tests/Docs"), "*.cs")
                .Select(path => Folded(File.ReadAllText(path)))
        );
        Assert.Equal(4, examples.Length);
        Assert.All(examples, example => Assert.Contains(example, here));
    }

    [Fact]
    public async Task EveryExample_Runs()
    {
        (string gateway, string clusterId) = (topics.Silo.Gateway, topics.ClusterId);
        var builder = new InProcessTestClusterBuilder(1);
        builder.Options.ConfigureFileLogging = false;
        builder.ConfigureSilo(
            (_, silo) =>
            {
                silo.Services.AddStreamCoordClient(options =>
                {
                    options.Gateways = [gateway];
                    options.ClusterId = clusterId;
                });
                silo.AddMemoryGrainStorage("PubSubStore"); // subscriptions; use a database in production
                silo.AddStreamCoordStreams("topics", options => options.Topics["orders"] = 6);
                silo.AddZNodeStreams("changes", options => options.Paths.Add("/shop"));
            }
        );
        await using InProcessTestCluster cluster = builder.Build();
        await cluster.DeployAsync(TestContext.Current.CancellationToken);

        await cluster.Client.GetGrain<ICustomerGrain>("shop").OrderAsync();

        Assert.Equal(["apples"], await Received.By("customer 7").TakeAsync(1));

        await cluster.Client.GetGrain<IWatcherGrain>("watcher").WatchAsync();
        await using ZNodeSession session = await topics.Client.OpenSessionAsync(cancellationToken: TestContext.Current.CancellationToken);
        await session.EnsurePathAsync("/shop/colour", TestContext.Current.CancellationToken);
        await session.SetAsync("/shop/colour", "blue", cancellationToken: TestContext.Current.CancellationToken);

        Assert.Equal(["Created /shop", "Created /shop/colour", "DataChanged /shop/colour"], await Received.By("watcher").TakeAsync(3));
    }

    // Collapses white space, so that indentation and line breaks do not matter.
    private static string Folded(string code) => Blanks().Replace(code, "");

    // Leaves out the complete program, which PageProgramTests compiles.
    [GeneratedRegex("```csharp\n(?!using [A-Z][A-Za-z.]*;)(.*?)```", RegexOptions.Singleline)]
    private static partial Regex Example();

    [GeneratedRegex(@"\s+")]
    private static partial Regex Blanks();
}
