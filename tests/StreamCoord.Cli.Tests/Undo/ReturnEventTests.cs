using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Cli.Tests.Mirrors;
using StreamCoord.TestSupport;
using StreamCoord.ZNodes;

namespace StreamCoord.Cli.Tests.Undo;

/// <summary>Every znode that returns is announced, to live watches and in the history that streams read.</summary>
public sealed class ReturnEventTests(UndoSite fixture) : IClassFixture<UndoSite>
{
    private Site Site => fixture.Site;

    private ICoordination Tree => Site.Server.Services.GetRequiredService<ICoordination>();

    [Theory]
    [InlineData("undone")]
    [InlineData("restored")]
    public async Task EachZNodeOfASubtree_IsCreated(string name)
    {
        using var files = new TemporaryDirectory();
        await Site.RunAsync($"znodes create -p /{name}/b/c leaf");
        await Site.RunAsync($"znodes create /{name}/a");
        await Site.RunAsync($"topics create {name} -c streamcoord.znodes.path=/{name}/b");
        await Poll.ForAsync(() => Site.ReadAsync(name), read => read == "0: 1:leaf");
        await Site.RunAsync($"cluster backup {files.Combine("backup.tar")}");
        Zxid deleted = (await Tree.RequestAsync(ZNodeCaller.Anonymous, new DeleteTreeOperation($"/{name}", 9))).Zxid;

        await (
            name == "undone" ? Site.UndoAsync($"/{name}") : Site.RunAsync($"backups restore {files.Combine("backup.tar")} --path /{name}")
        );

        Assert.Equal(
            [$"Created /{name}", $"Created /{name}/a", $"Created /{name}/b", $"Created /{name}/b/c"],
            await ReadAsync($"/{name}", WatchKinds.PersistentRecursive, deleted)
        );
        Assert.Equal([$"Created /{name}/b", $"ChildrenChanged /{name}/b"], await ReadAsync($"/{name}/b", WatchKinds.Children, deleted));
        await Poll.ForAsync(() => Site.ReadAsync(name), read => read.EndsWith("4: 5:leaf", StringComparison.Ordinal));
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task TheToolsWatch_ContinuesAfterMoreEventsThanItsStreamHolds()
    {
        const int Count = 500;
        await using Site site = await Site.StartAsync(new() { Settings = { ["Http:StreamQueuedEventsMax"] = "5" } });
        using var stop = new CancellationTokenSource();
        using var watched = new AwaitedWriter();
        string[] command = ["znodes", "watch", "/many", "--mode", "recursive", "--url", $"{site.Server.HttpAddress}"];
        await site.RunAsync("znodes create /many");
        Task<int> watch = Tool.RunUntilAsync(command, watched, TextWriter.Null, "", stop.Token);
        while (!watched.HasText)
        {
            await site.RunAsync("znodes create -s /many/tick-");
        }

        var burst = new MultiOperation([.. Enumerable.Range(1, Count).Select(i => new CreateOperation($"/many/{i}", null, AclEntry.Open))]);
        Assert.True((await site.Server.Services.GetRequiredService<ICoordination>().RequestAsync(ZNodeCaller.Anonymous, burst)).IsOk);

        for (int i = 1; i <= Count; i++)
        {
            await watched.AwaitAsync($"created /many/{i} 0x");
        }
        await stop.CancelAsync();
        await watch;
    }

    private ValueTask<List<string>> ReadAsync(string path, WatchKinds kinds, Zxid after) =>
        Tree.ReadHistoryAsync(ZNodeCaller.Anonymous, path, kinds, after, TestContext.Current.CancellationToken)
            .Select(change => $"{change.Type} {change.Path}")
            .ToListAsync(TestContext.Current.CancellationToken);
}
