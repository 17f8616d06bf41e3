using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Text.RegularExpressions;
using StreamCoord.Cluster.Tests.Load;
using StreamCoord.Cluster.Tests.Running;
using StreamCoord.TestSupport;

namespace StreamCoord.Cluster.Tests;

/// <summary>Tests that a silo returns by itself after a pause or a cut network, and what health checks and logs say meanwhile.</summary>
public abstract partial class RejoinTests
{
    private readonly SharedCluster _shared;
    private readonly StoreKind _kind;

    private protected RejoinTests(SharedCluster shared, StoreKind kind) => (_shared, _kind) = (shared, kind);

    /// <summary>The shortest fault. By default a fault ends as soon as it has had its effect.</summary>
    private static TimeSpan FaultTimeMin =>
        TimeSpan.FromSeconds(int.TryParse(Environment.GetEnvironmentVariable("STREAMCOORD_TEST_FAULT_SECONDS"), out int set) ? set : 0);

    /// <summary>A start needs seconds of CPU time, which other tests take. The short limit is for a run on an idle machine.</summary>
    private static TimeSpan ReturnLimit => FaultTimeMin > TimeSpan.Zero ? TimeSpan.FromSeconds(15) : TestCluster.WholeLimit;

    [Fact]
    public Task PausedSilo_RestartsInItsProcess_AndCatchesUp() => _shared.RunAsync(_kind, async cluster =>
        {
            using Traffic traffic = await Traffic.BeginAsync(cluster, "rejoin", TestSeed.Next());
            ClusterNode paused = await cluster.FindLeaderAsync(TestCluster.TreeTopicId, 0);
            var watch = new LogWatch(cluster);
            Task lasted = Task.Delay(FaultTimeMin, TestContext.Current.CancellationToken);

            paused.Pause();
            await watch.AwaitAsync($"Declared node {paused.Number} at");
            await lasted;
            paused.Resume();

            await AwaitReturnAsync(watch, paused, "pause");
            await traffic.AwaitProgressAsync();
            await traffic.CheckAsync();
        });

    // Such a pause shifts a system timer, which Orleans would take for a stall that never ends.
    [Fact]
    public Task PausedSilo_IsDeclaredDead_AlsoBySilosThatWerePausedBriefly() => _shared.RunAsync(_kind, async cluster =>
        {
            var watch = new LogWatch(cluster);
            foreach (ClusterNode node in cluster.Nodes.Skip(1))
            {
                node.Pause();
                await Task.Delay(TimeSpan.FromMilliseconds(460), TestContext.Current.CancellationToken);
                node.Resume();
            }
            ClusterNode paused = cluster.Nodes[0];

            paused.Pause();
            await watch.AwaitAsync($"Declared node {paused.Number} at");
            paused.Resume();

            await AwaitReturnAsync(watch, paused, "pause");
        });

    [Fact]
    public Task IsolatedSilo_IsNotReady_AndReturnsWithTheNetwork() => _shared.RunAsync(_kind, async cluster =>
        {
            if (cluster.Network is not { } network)
            {
                return;
            }
            ClusterNode isolated = await cluster.FindLeaderAsync(TestCluster.TreeTopicId, 0);
            await TestCluster.AwaitInSyncAsync(isolated);
            var watch = new LogWatch(cluster);
            Task lasted = Task.Delay(FaultTimeMin, TestContext.Current.CancellationToken);

            Func<Task> heal = await network.CutAsync([
                .. LinksOf(cluster).Where(link => link.From == isolated.Number || link.To == isolated.Number),
            ]);
            await watch.AwaitAsync($"Declared node {isolated.Number} at");
            await AwaitNotReadyAsync(isolated);
            await lasted;
            await heal();

            await AwaitReturnAsync(watch, isolated, "cut");
        });

    [Fact]
    public Task CutBetweenAllSilos_EvictsNoneWhenItHasEnded() => _shared.RunAsync(_kind, async cluster =>
        {
            if (cluster.Network is not { } network)
            {
                return;
            }
            var watch = new LogWatch(cluster);
            Task lasted = Task.Delay(FaultTimeMin, TestContext.Current.CancellationToken);

            Func<Task> heal = await network.CutAsync([.. LinksOf(cluster)]);
            await Task.WhenAll(cluster.Nodes.Select(AssertLostCallFailsAsync));
            await Task.WhenAll(cluster.Nodes.Select(AwaitNotReadyAsync));
            await lasted;
            await heal();

            var since = Stopwatch.StartNew();
            await cluster.AwaitWholeAsync();
            Report($"All silos are ready and in sync {since.ElapsedMilliseconds} ms after the cut.");
            using Traffic traffic = await Traffic.BeginAsync(cluster, "healed", TestSeed.Next());
            await traffic.CheckAsync();
            Assert.DoesNotContain("Declared node", watch.Text, StringComparison.Ordinal);
            Assert.All(cluster.Nodes, node => Assert.Equal((0, 0), watch.ExitsAndRestartsOf(node)));
            watch.AssertQuiet();
        });

    [Fact]
    public Task SiloThatWaitsForTheOthers_KeepsOneEpochOfTheTree() => _shared.RunAsync(_kind, cluster =>
        {
            // The first silo of a new cluster has had to wait for a second one.
            Match first = FirstSequencer().Matches(string.Concat(cluster.Nodes.Select(node => node.Output))).MinBy(match => match.Value)!;

            Assert.InRange(int.Parse(first.Groups[1].Value, CultureInfo.InvariantCulture), 0, 4);
            return Task.CompletedTask;
        });

    [GeneratedRegex(@"^.*Sequencer epoch (\d+) started", RegexOptions.Multiline)]
    private static partial Regex FirstSequencer();

    private static void Report(string figure) => TestContext.Current.TestOutputHelper!.WriteLine(figure);

    // Between the silos, and to the database if there is one.
    private static IEnumerable<(int From, int To)> LinksOf(TestCluster cluster)
    {
        int[] places = [.. cluster.Nodes.Select(node => node.Number), ClusterNetwork.Database];
        return places.SelectMany(one => places.Where(other => other != one).Select(other => (one, other)));
    }

    // A heartbeat is a call to the leader of the tree. If the cut swallows it, it must fail with its connection, not after 30 s.
    private static async Task AssertLostCallFailsAsync(ClusterNode node)
    {
        using var request = new HttpRequestMessage(HttpMethod.Put, "/v1/sessions/0x1");
        request.Headers.Add("X-Session-Password", Convert.ToBase64String(new byte[16]));
        var since = Stopwatch.StartNew();

        using HttpResponseMessage answer = await node.Http!.SendAsync(request, TestContext.Current.CancellationToken);

        // The leader itself rejects the password.
        Assert.True(answer.StatusCode is HttpStatusCode.ServiceUnavailable or HttpStatusCode.Unauthorized, $"{answer}");
        RealTime.AssertUnder(TimeSpan.FromSeconds(25), since.Elapsed);
    }

    private static async Task AwaitNotReadyAsync(ClusterNode node)
    {
        await TestCluster.AwaitAnswerAsync(node, "/health/problems", "has had no contact with the");
        foreach (string path in new[] { "/health/ready", "/health/in-sync" })
        {
            Assert.Equal(HttpStatusCode.ServiceUnavailable, (await TestCluster.SendAsync(node, HttpMethod.Get, path))?.Status);
        }
    }

    private static async Task AwaitReturnAsync(LogWatch watch, ClusterNode node, string fault)
    {
        var since = Stopwatch.StartNew();
        await watch.AwaitAsync("The silo restarts. The other silos declared it dead");
        await TestCluster.AwaitInSyncAsync(node);
        await watch.Cluster.AwaitWholeAsync();

        Report($"The silo is in sync {since.ElapsedMilliseconds} ms after the {fault}.");
        RealTime.AssertUnder(ReturnLimit, since.Elapsed);
        Assert.All(watch.Cluster.Nodes, each => Assert.Equal((0, each == node ? 1 : 0), watch.ExitsAndRestartsOf(each)));
        watch.AssertQuiet();
    }
}

[Collection(nameof(OneCluster))]
[Store(StoreKind.Quorum)]
public sealed class QuorumRejoinTests(SharedCluster shared) : RejoinTests(shared, StoreKind.Quorum);

[Collection(nameof(OneDatabaseCluster))]
[Store(StoreKind.PostgreSql)]
public sealed class DatabaseRejoinTests(SharedCluster shared) : RejoinTests(shared, StoreKind.PostgreSql);
