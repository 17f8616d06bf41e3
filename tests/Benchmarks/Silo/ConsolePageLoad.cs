using System.Diagnostics;
using Microsoft.Playwright;
using StreamCoord.Benchmarks.Kafka;
using StreamCoord.Benchmarks.Machine;
using StreamCoord.Benchmarks.Measuring;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;
using StreamCoord.WebConsole.Tests.Browsing;

namespace StreamCoord.Benchmarks.Silo;

/// <summary>Measures what the console costs a silo, in pairs with and without it.</summary>
internal static class ConsolePageLoad
{
    private const string Loaded = "#app:has(h1):not(:has([aria-busy], [data-rounds='0']))";
    private const string Topic = "load";
    private const int Topics = 10_000;

    // Clicks on Topics and then types a filter, and returns the milliseconds until each shows its rows.
    private const string ListScript = """
        async () => {
            const time = async (act, total) => {
                const started = performance.now();
                act();
                while (!document.body.textContent.includes(`1 to 50 of ${total}`)) await new Promise(requestAnimationFrame);
                return performance.now() - started;
            };
            const type = (field) => { field.value = "c-77"; field.dispatchEvent(new Event("input", { bubbles: true })); };
            return [
                await time(() => [...document.querySelectorAll("nav a")].find(link => link.textContent.includes("Topics")).click(), "10"),
                await time(() => type(document.querySelector("input.filter")), "111"),
            ];
        }
        """;

    private static readonly TimeSpan Window = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan Refresh = TimeSpan.FromSeconds(1);

    private static readonly string[] Pages =
    [
        "",
        "",
        "topics",
        "groups",
        "brokers",
        "locks",
        "changes",
        "znodes",
        $"topic?name={Topic}&follow=true",
        $"topic?name={Topic}&follow=true",
    ];

    public static async Task RunAsync(string assembly)
    {
        SiloProcess.Assembly = Path.GetFullPath(assembly);
        using IPlaywright playwright = await Playwright.CreateAsync();
        await using IBrowser browser = await Chromium.LaunchAsync(playwright);
        List<(string Row, double Value)> results = [];
        for (int round = 0; round < 3; round++)
        {
            await MeasureFreshAsync(browser, results);
        }
        await MeasureListAsync(browser, results);
        await MeasureLiveAsync(browser, results);
        foreach (IGrouping<string, double> row in results.GroupBy(result => result.Row, result => result.Value))
        {
            Console.WriteLine($"{row.Key}: {row.Order().ElementAt(row.Count() / 2):G3} ({row.Min():G3} to {row.Max():G3})");
        }
    }

    private static async Task MeasureFreshAsync(IBrowser browser, List<(string, double)> results)
    {
        using TemporaryDirectory first = new(),
            second = new();
        await using IBrowserContext context = await browser.NewContextAsync();
        IPage page = await context.NewPageAsync();
        await using SiloProcess off = SiloProcess.Launch(first.Path, "--StreamCoord:Console:Enabled=false");
        await using SiloProcess on = await SiloProcess.StartAsync(second.Path);
        await off.AwaitServingAsync(first.Path);
        await Task.Delay(Window);
        double[] idle = await Task.WhenAll(CpuPercentAsync(off, () => Task.Delay(Window)), CpuPercentAsync(on, () => Task.Delay(Window)));
        results.Add(("No page open, added % of a core", idle[1] - idle[0]));
        results.Add(("No page open, added MB", AddedMegabytes()));

        var watch = Stopwatch.StartNew();
        await OpenAsync(page, on, "");
        results.Add(("First page with all of its data, s", watch.Elapsed.TotalSeconds));
        results.Add(("One page open, added MB", AddedMegabytes()));

        double AddedMegabytes() => new ProcessTree(on.Id).ResidentMegabytes() - new ProcessTree(off.Id).ResidentMegabytes();
    }

    private static async Task MeasureListAsync(IBrowser browser, List<(string, double)> results)
    {
        using var directory = new TemporaryDirectory();
        await using SiloProcess silo = await SiloProcess.StartAsync(directory.Path);
        await ConsoleApiLoad.CreateTopicsAsync(silo, Topics);
        await Task.Delay(Window);
        await using IBrowserContext context = await browser.NewContextAsync();
        IPage page = await context.NewPageAsync();
        for (int round = 0; round < 8; round++)
        {
            await OpenAsync(page, silo, "");
            await Task.Delay(Refresh * 1.3);
            double[] ms = await page.EvaluateAsync<double[]>(ListScript).WaitAsync(TimeSpan.FromMinutes(1));
            string visit = round == 0 ? "first visit" : "later visits";
            results.Add(($"{Topics:N0} topics, {visit}: first rows, ms", ms[0]));
            results.Add(($"{Topics:N0} topics, {visit}: filter, ms", ms[1]));
        }
    }

    private static async Task MeasureLiveAsync(IBrowser browser, List<(string, double)> results)
    {
        using var directory = new TemporaryDirectory();
        await using SiloProcess silo = await SiloProcess.StartAsync(directory.Path);
        using var link = new KafkaLink(silo.Kafka);
        link.EnsureReadyTopic(Topic);
        List<IPage> tabs = [];
        foreach (string url in Pages)
        {
            tabs.Add(await browser.NewPageAsync());
            await OpenAsync(tabs[^1], silo, url);
            // A user's browser lays the page out on another machine.
            await tabs[^1].EvaluateAsync("document.body.hidden = true");
        }
        // For the same reason, the browser gets only the CPU time that the silo and the producer leave.
        foreach (int id in new ProcessTree(Environment.ProcessId).Ids().Except([Environment.ProcessId, silo.Id]))
        {
            await SystemTool.RunAsync("chrt", "--idle", "--all-tasks", "--pid", "0", $"{id}");
        }
        var frame = new ProduceFrame(Topic, ProduceFrame.Batch(16 * 1024, 1024));
        // Compiles the code.
        link.Produce(frame, 5, Limit.FromNow(2 * Window));
        await ProducePacedAsync(link);

        (double Live, double Paused)[] rates = await MeasurePairsAsync(tabs, 16, () =>
            Task.FromResult<double>(link.Produce(frame, 5, Limit.FromNow(Window)).Count)
        );
        double pausedTotal = rates.Sum(pair => pair.Paused);
        double ratio = rates.Sum(pair => pair.Live) / pausedTotal;
        double error = Math.Sqrt(rates.Sum(pair => Math.Pow(pair.Live - (ratio * pair.Paused), 2))) / pausedTotal;
        Console.WriteLine($"Ten live pages ÷ paused, total produce throughput: {ratio:F3} (standard error {error:F3})");

        foreach (
            (double live, double paused) in await MeasurePairsAsync(tabs, 4, () => CpuPercentAsync(silo, () => ProducePacedAsync(link)))
        )
        {
            results.Add(("Ten live pages at 5,000 records/s, added % of a core", live - paused));
        }
    }

    // The order alternates, so that drift cancels out. The tabs are live before, and again after an even number of pairs.
    private static async Task<(double Live, double Paused)[]> MeasurePairsAsync(List<IPage> tabs, int count, Func<Task<double>> measure)
    {
        var pairs = new (double, double)[count];
        for (int i = 0; i < count; i++)
        {
            bool wasLive = i % 2 == 0;
            double first = await measure();
            await Task.WhenAll(tabs.Select(tab => tab.Keyboard.PressAsync("Space")));
            await Task.WhenAll(tabs.Select(tab => Assertions.Expect(tab.Locator(".age")).ToHaveTextAsync(wasLive ? "Paused" : "Live")));
            // A resumed page reloads all its parts, and slows down only after three rounds of changes.
            await (wasLive ? Task.Delay(Refresh / 4) : measure());
            double second = await measure();
            pairs[i] = wasLive ? (first, second) : (second, first);
        }
        return pairs;
    }

    private static async Task OpenAsync(IPage page, SiloProcess silo, string url)
    {
        await page.GotoAsync($"{silo.Http.BaseAddress}console/{url}");
        await page.EvaluateAsync(
            "async loaded => { while (!document.querySelector(loaded)) await new Promise(requestAnimationFrame) }",
            Loaded
        );
    }

    // Fifty records of 100 bytes every 10 ms.
    private static async Task ProducePacedAsync(KafkaLink link)
    {
        var frame = new ProduceFrame(Topic, ProduceFrame.Batch(5_550, 100));
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(10));
        for (var watch = Stopwatch.StartNew(); watch.Elapsed < Window; await timer.WaitForNextTickAsync())
        {
            link.Produce(frame);
        }
    }

    private static async Task<double> CpuPercentAsync(SiloProcess silo, Func<Task> work)
    {
        var process = new ProcessTree(silo.Id);
        (TimeSpan before, Stopwatch watch) = (process.CpuTime(), Stopwatch.StartNew());
        await work();
        return 100 * (process.CpuTime() - before) / watch.Elapsed;
    }
}
