using StreamCoord.Cli.Tests.Mirrors;
using StreamCoord.Groups;
using StreamCoord.TestSupport;

namespace StreamCoord.Cli.Tests.Undo;

/// <summary>Undoes changes of offsets and deletions of znodes.</summary>
public sealed class HistoryUndoTests(UndoSite fixture) : IClassFixture<UndoSite>
{
    private Site Site => fixture.Site;

    [Theory]
    [InlineData("reset", "groups reset-offsets reset --to-latest --execute")]
    [InlineData("deleted", "groups delete deleted")]
    public async Task Offsets_Return_ButReplaceNewerOnesOnlyOnRequest(string name, string mistake)
    {
        await Site.RunAsync($"topics create {name}");
        await Site.WriteAsync(name, "a b c");
        await Site.CommitAsync(name, name, 1);
        await Site.RunAsync(mistake);
        await Site.UndoAsync(name);
        Assert.Equal(1, await Site.OffsetAsync(name, name));

        await Site.RunAsync(mistake);
        string id = await Site.FindUndoAsync(name);
        await Site.CommitAsync(name, name, 2);

        Assert.Contains("--overwrite", await Site.RefusalOfAsync($"undo {id} --yes"), StringComparison.Ordinal);
        Assert.Equal(2, await Site.OffsetAsync(name, name));
        await Site.RunAsync($"undo {id} --overwrite");
        Assert.Equal(1, await Site.OffsetAsync(name, name));
        Assert.DoesNotContain(id, await Site.ListUndoAsync(name));
    }

    [Fact]
    public async Task Offsets_ThatFillSeveralEvents_ReturnTogether_ButNeverToAnotherTopic()
    {
        string topic = new('w', 240);
        await Site.RunAsync($"topics create {topic} --partitions 100");
        IConsumerGroupGrain group = Site.Group<IConsumerGroupGrain>("wide");
        await group.CommitOffsets(
            new(
                -1,
                "",
                null,
                -1,
                [.. Enumerable.Range(0, 100).Select(i => new OffsetToCommit(new(topic, i), new(i), LeaderEpoch.Unknown, null))]
            )
        );
        await Site.RunAsync("groups delete wide");

        await Site.UndoAsync("wide");

        Assert.Equal(100, (await group.FetchOffsets(null)).Offsets.Count(each => each.Offset.Value == each.Partition.Partition));
        await Site.RunAsync("groups delete wide");
        await Site.RunAsync($"topics delete {topic}");
        await Site.RunAsync($"topics create {topic}");
        await Poll.ForAsync(
            async () => await Site.TryAsync($"undo {await Site.FindUndoAsync("wide")} --dry-run"),
            result => result.Error.Contains("Undo its deletion first", StringComparison.Ordinal)
        );
        await Site.UndoAsync(topic, "--as narrow");
        await Poll.ForAsync(() => Site.TryAsync("topics list --long"), result => result.Out.Contains("narrow", StringComparison.Ordinal));
        await Site.UndoAsync("wide");
        Assert.Equal((-1, 0), (await Site.OffsetAsync("wide", topic), await Site.OffsetAsync("wide", "narrow")));
    }

    [Fact]
    public async Task ASubtree_Returns_WithItsDataAndVersions()
    {
        await Site.RunAsync("znodes create /app/db/main replaced -p");
        await Site.RunAsync("znodes delete /app/db/main");
        await Site.RunAsync("znodes create /app/db/main a -p");
        await Site.RunAsync("znodes set /app/db/main b");
        await Site.RunAsync("znodes create /application other");
        string before = await Site.RunAsync("znodes get /app/db/main -s");
        await Site.RunAsync("znodes deleteall /app");

        Assert.Empty(await Site.ListUndoAsync("/app/db"));
        Assert.Contains("3 znode(s)", await Site.UndoAsync("/app", "--dry-run"), StringComparison.Ordinal);
        await Site.UndoAsync("/app");

        Assert.Equal(before, await Site.RunAsync("znodes get /app/db/main -s"));
        Assert.Empty(await Site.ListUndoAsync("/app"));
    }

    [Fact]
    public async Task AZNode_ThatExistsAgain_KeepsItsData_AndNumbersItsChildrenAfterTheReturnedOnes()
    {
        await Site.RunAsync("znodes create /queue old");
        for (int i = 0; i < 3; i++)
        {
            await Site.RunAsync("znodes create /queue/job- a -s");
        }
        await Site.RunAsync("znodes deleteall /queue");
        await Site.RunAsync("znodes create /queue new");

        await Site.UndoAsync("/queue", "--as /old-queue");
        await Site.UndoAsync("/queue");

        Assert.Empty(await Site.ListUndoAsync("/queue"));
        Assert.Equal("old", (await Site.RunAsync("znodes get /old-queue")).Trim());
        Assert.Equal("new", (await Site.RunAsync("znodes get /queue")).Trim());
        Assert.Contains("job-0000000003", await Site.RunAsync("znodes create /queue/job- a -s"), StringComparison.Ordinal);
    }
}
