using System.Text.RegularExpressions;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.TestingHost;
using StreamCoord.Client;
using StreamCoord.Grains;
using StreamCoord.Server;
using StreamCoord.TestSupport;
using StreamCoord.ZNodes;

#pragma warning disable xUnit1051, CA2016 // The examples are app code and have no test cancellation token.

namespace StreamCoord.Testing.Tests.Docs;

/// <summary>Runs the examples of docs/grains.md and of the README, and checks that the pages match this file.</summary>
public sealed partial class GrainsPageTests
{
    [Theory]
    [InlineData("docs/grains.md", 11)]
    [InlineData("README.md", 1)]
    public void EveryExample_MatchesTheTestCode(string page, int count)
    {
        string here = Fold(File.ReadAllText(RepositoryFiles.PathOf("tests/StreamCoord.Testing.Tests/Docs/GrainsPageTests.cs")));
        string[] examples =
        [
            .. Example().Matches(File.ReadAllText(RepositoryFiles.PathOf(page))).Select(match => match.Groups["code"].Value),
        ];

        Assert.Equal(count, examples.Length);
        Assert.All(examples, example =>
            Assert.Contains(
                Fold(example.Replace("\"127.0.0.1:30000\"", "gateway", StringComparison.Ordinal)),
                here,
                StringComparison.Ordinal
            )
        );
    }

    [Fact]
    public async Task TheExamplesOfAClient_Run()
    {
        await using StreamCoordServer server = await StreamCoordServer.StartAsync();
        (string gateway, string[] args) = ($"{server.GatewayEndpoint}", ["--Logging:LogLevel:Default=Error"]);

        var builder = Host.CreateApplicationBuilder(args);
        builder.UseOrleansClient(client => client.UseStreamCoord(gateway));
        using IHost host = builder.Build();
        await host.StartAsync();
        var grains = host.Services.GetRequiredService<IClusterClient>();

        var orders = grains.GetGrain<ITopic>("orders");
        RecordPosition at = await orders.Produce(new TopicRecord("customer 7", "2 apples"));
        RecordPage page = await grains.GetPartition(at).Consume(at.Offset);

        var color = grains.GetGrain<IZNode>("/shop/color");
        await color.Create("blue");
        await color.Set("green", (await color.Get()).Version);

        Assert.Equal(("2 apples", "green"), (page.Records[0].ValueText, (await color.Get()).Text));
        await ProduceAsync(grains);
        await ConsumeAsync(grains);
        await ChangeAsync(grains);
        await WatchAsync(grains, color);
        await host.StopAsync();
    }

    [Fact]
    public async Task ThreeSilos_KeepRecordsAndWatches_WhenOneIsKilled()
    {
        await using InProcessTestCluster cluster = new InProcessTestClusterBuilder(3).AddStreamCoord().Build();
        await cluster.DeployAsync();
        IClusterClient grains = cluster.Client;
        RecordPosition at = await grains.GetGrain<ITopic>("orders").Produce(new TopicRecord("customer 7", "2 apples"));

        await cluster.KillSiloAsync(cluster.Silos[0]);

        RecordPage page = await grains.GetPartition(at).Consume(at.Offset);
        Assert.Equal("2 apples", page.Records[0].ValueText);

        await grains.GetGrain<IWindowGrain>("front").Follow();
        await grains.GetGrain<IZNode>("/shop/color").Create("blue");
        await Poll.UntilAsync(async () => await grains.GetGrain<IWindowGrain>("front").GetColor() == "blue");
        await grains.GetGrain<IWorkerGrain>("ada").Join();
        await grains.GetGrain<IWorkerGrain>("ada").Join();
        Assert.Equal(["ada-0000000000", "ada-0000000001"], await grains.GetGrain<IZNode>("/workers").GetChildren());
        ZNodeException passed = await Assert.ThrowsAsync<ZNodeException>(grains.GetGrain<IWorkerGrain>("a//b").Join);
        Assert.Equal(ZNodeError.BadArguments, passed.Error);
    }

    private static async Task ProduceAsync(IClusterClient grains)
    {
        var invoices = grains.GetGrain<ITopic>("invoices");
        await invoices.Create(partitionCount: 3, new Dictionary<string, string> { ["retention.ms"] = "-1" });
        await invoices.Produce(new TopicRecord("customer 7", "3 euros") { Headers = [new("shop", "Berlin")] });
        await invoices.ProduceAll([new("customer 7", "5 euros"), new("customer 9", "1 euro")]);
    }

    private static async Task ConsumeAsync(IClusterClient grains)
    {
        (ITopic invoices, List<string?> billed) = (grains.GetGrain<ITopic>("invoices"), []);
        using var stopping = new CancellationTokenSource();
        CancellationToken stop = stopping.Token;

        for (int number = 0; number < await invoices.GetPartitionCount(); number++)
        {
            IPartition partition = grains.GetPartition("invoices", number);
            RecordPage page;
            do
            {
                page = await partition.Consume(await partition.GetCommitted("billing") ?? 0);
                foreach (StoredRecord record in page.Records)
                {
                    await BillAsync(record.KeyText, record.ValueText);
                }
                await partition.Commit("billing", page.Next);
            } while (page.Next < page.End);
        }
        Assert.Equal(["1 euro", "3 euros", "5 euros"], billed.Order());

        await Assert.ThrowsAnyAsync<OperationCanceledException>(async () =>
        {
            await foreach (StoredRecord record in grains.GetPartition("orders", 0).ConsumeAll(offset: 0, stop))
            {
                await BillAsync(record.KeyText, record.ValueText);
            }
        });
        Assert.Equal("2 apples", billed[^1]);

        Task BillAsync(string? customer, string? amount)
        {
            billed.Add(amount);
            return (customer, amount) is ("customer 7", "2 apples") ? stopping.CancelAsync() : Task.CompletedTask;
        }
    }

    private static async Task ChangeAsync(IClusterClient grains)
    {
        var stock = grains.GetGrain<IZNode>("/shop/stock/apples");
        try
        {
            await stock.Create("7");
        }
        catch (ZNodeException refusal) when (refusal.Error == ZNodeError.NodeExists)
        {
            // An earlier run has created it.
        }
        ZNodeValue apples = await stock.Get();
        await stock.Set("5", apples.Version);
        IReadOnlyList<string> fruit = await grains.GetGrain<IZNode>("/shop/stock").GetChildren();

        IZNodeTree tree = grains.GetZNodeTree();
        await tree.Multi([
            new DeleteOperation("/shop/stock/apples", ExpectedVersion: 1),
            new CreateOperation("/shop/stock/juice", "1"u8.ToArray(), AclEntry.Open),
        ]);

        Assert.Equal(["apples"], fruit);
        Assert.Equal(["juice"], await grains.GetGrain<IZNode>("/shop/stock").GetChildren());
    }

    private static async Task WatchAsync(IClusterClient grains, IZNode color)
    {
        var printer = new ChangePrinter();
        IZNodeWatcher watcher = grains.CreateObjectReference<IZNodeWatcher>(printer);
        await color.Watch(watcher);
        await color.Set("red");

        await Poll.UntilAsync(() => Console.Lines.Contains("DataChanged /shop/color"));
        await color.Unwatch(watcher);
        GC.KeepAlive(printer);
    }

    private static string Fold(string code) => Space().Replace(code, "");

    [GeneratedRegex(@"```csharp\n(using [A-Z][\w.]*;\s+)*(?<code>.*?)```", RegexOptions.Singleline)]
    private static partial Regex Example();

    [GeneratedRegex(@"\s+")]
    private static partial Regex Space();
}

public sealed class ChangePrinter : IZNodeWatcher
{
    public Task OnChange(ZNodeEvent change)
    {
        Console.WriteLine($"{change.Kind} {change.Path}");
        return Task.CompletedTask;
    }
}

/// <summary>Takes the place of the system's console in this namespace, so that a test sees what an example prints.</summary>
file static class Console
{
    public static System.Collections.Concurrent.ConcurrentQueue<string> Lines { get; } = new();

    public static void WriteLine(string line) => Lines.Enqueue(line);
}

public interface IWindowGrain : IGrainWithStringKey
{
    Task Follow();

    Task<string?> GetColor();
}

public sealed class WindowGrain : Grain, IWindowGrain, IZNodeWatcher
{
    private string? _color;

    private IZNode Color => GrainFactory.GetGrain<IZNode>("/shop/color");

    public override Task OnActivateAsync(CancellationToken cancellationToken) => ReadAsync();

    public Task Follow() => Color.Watch(this.AsReference<IZNodeWatcher>());

    public Task OnChange(ZNodeEvent change) => ReadAsync();

    public Task<string?> GetColor() => Task.FromResult(_color);

    private async Task ReadAsync() => _color = await Color.Exists() ? (await Color.Get()).Text : null;
}

public interface IWorkerGrain : IGrainWithStringKey
{
    Task Join();
}

public sealed class WorkerGrain : Grain, IWorkerGrain
{
    private IGrainTimer? _renewal;

    public async Task Join()
    {
        SessionTicket session = await GrainFactory.GetZNodeTree().OpenSession(TimeSpan.FromSeconds(15));
        var own = GrainFactory.GetGrain<IZNode>($"/workers/{this.GetPrimaryKeyString()}-");
        await own.Create("ready", CreateMode.EphemeralSequential, session);

        TimeSpan period = session.Timeout / 3;
        var timer = new GrainTimerCreationOptions(period, period) { Interleave = true, KeepAlive = true };
        _renewal?.Dispose();
        _renewal = this.RegisterGrainTimer(stop => RenewAsync(session, stop), timer);
    }

    private async Task RenewAsync(SessionTicket session, CancellationToken stop)
    {
        try
        {
            await GrainFactory.GetZNodeTree().RenewSession(session, stop);
        }
        catch (ZNodeException refusal) when (refusal.Error == ZNodeError.SessionExpired)
        {
            await Join();
        }
    }
}
