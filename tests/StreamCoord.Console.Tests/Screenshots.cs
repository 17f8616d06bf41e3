using Microsoft.Playwright;
using StreamCoord.Client;
using StreamCoord.TestSupport;
using StreamCoord.WebConsole.Tests.Browsing;

namespace StreamCoord.WebConsole.Tests;

/// <summary>
/// Takes pictures of every page into TestResults/screenshots. Run by tests/screenshots.sh. It has a sample of its own, because it adds
/// orders, which other tests count.
/// </summary>
public sealed class Screenshots(SampleCluster sample) : IClassFixture<SampleCluster>
{
    [Fact(Explicit = true), RunsIn(TestTier.Soak)]
    public async Task Take()
    {
        await TradeAsync(TestContext.Current.CancellationToken);
        await using Tab tab = await sample.OpenAsync();
        foreach ((string name, string url, string text) in PageTests.Pages)
        {
            await tab.GoAsync(url);
            await tab.ShowsAsync(text);
            await (name == "decoded" ? ExpandAsync(tab) : Task.CompletedTask);
            foreach (ColorScheme scheme in new[] { ColorScheme.Light, ColorScheme.Dark })
            {
                await tab.Page.EmulateMediaAsync(new() { ColorScheme = scheme });
                foreach (int width in new[] { 1280, 390 })
                {
                    await tab.Page.SetViewportSizeAsync(width, 800);
                    await tab.Page.ScreenshotAsync(
                        new() { Path = RepositoryFiles.PathOf($"TestResults/screenshots/{name}-{scheme}-{width}.png") }
                    );
                }
            }
        }
    }

    private static async Task ExpandAsync(Tab tab)
    {
        await tab.Rows("Records").GetByRole(AriaRole.Button).Nth(1).DispatchEventAsync("click");
        await tab.ShowsAsync("Edit and send");
    }

    // Gives the charts something to show.
    private async Task TradeAsync(CancellationToken stop)
    {
        await using Producer producer = sample.Server.Client.CreateProducer();
        using var second = new PeriodicTimer(TimeSpan.FromSeconds(1));
        int id = SampleCluster.Orders;
        for (int elapsed = 0; elapsed < 90 && await second.WaitForNextTickAsync(stop); elapsed++)
        {
            for (int i = 0; i < 60 + (30 * Math.Sin(elapsed / 9.0)); i++)
            {
                await producer.SendAsync("orders", SampleCluster.Order(id++), stop);
            }
        }
    }
}
