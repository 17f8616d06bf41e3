using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Cli.Tests.Mirrors;
using StreamCoord.ZNodes;

namespace StreamCoord.Cli.Tests.Undo;

/// <summary>An app deletes subtrees all day, after one was deleted by mistake.</summary>
[RunsIn(TestTier.Soak)]
public sealed class BuriedDeletionTests(UndoSite fixture) : IClassFixture<UndoSite>
{
    private Site Site => fixture.Site;

    [Fact]
    public async Task AMistake_CanBeUndone_HoweverManyDeletionsFollow()
    {
        await Site.RunAsync("znodes create -p /shop/config/color blue");
        await Site.RunAsync("znodes create /jobs");
        await Site.RunAsync("znodes deleteall /shop");
        string id = await Site.FindUndoAsync("/shop");

        await DeleteSubtreesAsync(1_100);
        ToolResult list = await Site.TryAsync("undo");
        Assert.Equal((ExitCodes.Refused, true, true), (list.Code, list.Out.Contains(id), list.Error.Contains("undo /PATH")));

        await DeleteSubtreesAsync(10_000);
        Assert.DoesNotContain("/shop", (await Site.TryAsync("undo")).Out);
        Assert.Matches($@"\n{id} .* Deleted subtree /shop [^\n]*\n$", await Site.RunAsync("undo /shop/config"));
        await Site.RunAsync($"undo {id} --yes");
        Assert.Equal("blue\n", await Site.RunAsync("znodes get /shop/config/color"));
    }

    private async Task DeleteSubtreesAsync(int count)
    {
        ICoordination tree = Site.Server.Services.GetRequiredService<ICoordination>();
        foreach (int[] jobs in Enumerable.Range(0, count).Chunk(100))
        {
            await WriteAsync(jobs.SelectMany(PathsOf).Select(path => new CreateOperation(path, null, AclEntry.Open)));
            await WriteAsync(jobs.SelectMany(PathsOf).Reverse().Select(path => new DeleteOperation(path)));
        }

        static string[] PathsOf(int job) => [$"/jobs/{job}", $"/jobs/{job}/state"];

        async Task WriteAsync(IEnumerable<WriteOperation> writes) =>
            Assert.True((await tree.RequestAsync(ZNodeCaller.Anonymous, new MultiOperation([.. writes]))).IsOk);
    }
}
