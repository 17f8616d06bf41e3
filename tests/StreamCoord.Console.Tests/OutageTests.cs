using System.Net;
using System.Net.Sockets;
using StreamCoord.Cli.Tests;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;
using StreamCoord.WebConsole.Tests.Browsing;

namespace StreamCoord.WebConsole.Tests;

[RunsIn(TestTier.Soak)]
public sealed class OutageTests(SampleCluster sample)
{
    /// <summary>STREAMCOORD_SCREENSHOTS names a directory for a picture of each page, at a laptop's and a phone's width.</summary>
    [Fact]
    public async Task EveryPage_OfAClusterWithoutAMajority_SaysWhatItCannotKnow()
    {
        using var directory = new TemporaryDirectory();
        using Socket first = Reserve(),
            second = Reserve(),
            third = Reserve();
        EndPoint?[] voters = [first.LocalEndPoint, second.LocalEndPoint, third.LocalEndPoint];
        await using SiloProcess survivor = Launch(1),
            lost = Launch(2),
            other = Launch(3);
        await Task.WhenAll(new[] { survivor, lost, other }.Select((silo, i) => silo.AwaitServingAsync(directory.Combine($"{i + 1}"))));
        await RunAsync("topics create orders --partitions 3");
        await RunAsync("produce orders", "first");
        await RunAsync("consume orders --group billing --from-beginning -n 1");
        await RunAsync("queues create shippers --topic orders");
        await RunAsync("znodes create /shop/config x --parents");
        await using Tab tab = await sample.OpenAsync("brokers", survivor.Http.BaseAddress);
        await Expect(tab.Rows("Brokers")).ToContainTextAsync(["Running", "Running", "Running"]);

        await Task.WhenAll(lost.KillAsync(), other.KillAsync());

        await Expect(tab.Rows("Brokers").Filter(new() { HasText = "Running" })).ToHaveCountAsync(1);
        await tab.ShowsAsync("no changes are");
        await Expect(tab.Control("Drain")).ToHaveCountAsync(0);
        List<string> faults = [];
        foreach ((string name, string url, _) in PageTests.Pages)
        {
            await tab.Page.GotoAsync($"/console/{url}");
            await tab.ShowsAsync("This silo has lost contact with the cluster's majority");
            // Either every part has an answer, or the page says that one does not respond.
            await Expect(tab.Page.Locator("#app:has(h1):not(:has([aria-busy])), #app:has([data-stale])")).ToBeVisibleAsync();
            string text = await tab.Page.Locator("#app").InnerTextAsync();
            faults.AddRange(
                from word in (string[])["Exception", "   at ", "Orleans.", "This page failed", "All is well", "internal error"]
                where text.Contains(word, StringComparison.Ordinal)
                select $"{name} has '{word}': {text}"
            );
            await PhotographAsync(name);
        }
        Assert.True(faults is [], string.Join("\n\n", faults));

        SiloProcess Launch(int node) =>
            SiloProcess.Launch(
                directory.Combine($"{node}"),
                $"--StreamCoord:NodeId={node}",
                $"--StreamCoord:Cluster:Nodes={string.Join(',', voters)}",
                $"--StreamCoord:Cluster:Endpoint={voters[node - 1]}",
                "--StreamCoord:Groups:OffsetsPartitions=2",
                "--StreamCoord:Transactions:StatePartitions=2"
            );

        async Task RunAsync(string command, string input = "") =>
            (await Tool.RunAsync([.. command.Split(' '), "--url", $"{survivor.Http.BaseAddress}"], input)).Done();

        async Task PhotographAsync(string name)
        {
            foreach (int width in Environment.GetEnvironmentVariable("STREAMCOORD_SCREENSHOTS") is null ? [] : (int[])[390, 1280])
            {
                await tab.Page.SetViewportSizeAsync(width, 800);
                await tab.Page.ScreenshotAsync(
                    new()
                    {
                        Path = Path.Combine(Environment.GetEnvironmentVariable("STREAMCOORD_SCREENSHOTS")!, $"outage-{name}-{width}.png"),
                    }
                );
            }
        }
    }

    // A bound socket that does not listen keeps its port from other tests, but lets the silo listen on it.
    private static Socket Reserve()
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        return socket;
    }
}
