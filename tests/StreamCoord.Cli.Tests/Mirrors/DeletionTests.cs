using StreamCoord.Cli.Tests.Undo;
using StreamCoord.TestSupport;

namespace StreamCoord.Cli.Tests.Mirrors;

/// <summary>Deletes a mirror's source, or its copy.</summary>
public sealed class DeletionTests(TwoSites sites) : MirrorTest(sites)
{
    private const string Kept = "-c streamcoord.undo.ms=3600000";

    [Fact, RunsIn(TestTier.Soak)]
    public async Task ASource_ThatReturnsByAnUndo_IsCopiedAgain()
    {
        await Source.RunAsync($"topics alter {Name} {Kept}");
        await StartAsync("a b");
        await Source.RunAsync($"topics delete {Name} --yes");
        await Source.RunAsync($"topics create {Name}");
        await AwaitStatusAsync("deleted and created again");

        await Source.RunAsync($"topics delete {Name} --yes");
        await Source.UndoAsync(Name);
        await Source.WriteAsync(Name, "c");

        await Poll.ForAsync(() => Target.ReadAsync(Name), records => records == "0:a 1:b 2:c");
    }

    [Fact]
    public async Task TheAdviceToDeleteACopy_NamesTheStepBeforeIt()
    {
        await StartAsync("a");

        await Source.RunAsync($"topics delete {Name} --yes");

        Assert.Contains("streamcoord.undo.ms=0", await MoveAsync("sync"));
        Assert.Contains("streamcoord.undo.ms=0", await Target.RefusalOfAsync($"mirror delete {Name}"));
    }

    [Fact]
    public async Task ACopy_IsDeletedOnlyIfThatMayBePermanent()
    {
        await StartAsync("a");
        await Target.RunAsync($"topics alter {Name} {Kept}");

        Assert.Contains($"the mirror '{Name}' writes it", await Target.RefusalOfAsync($"topics delete {Name} --yes"));

        await Target.RunAsync($"topics alter {Name} --config streamcoord.undo.ms=0");
        await Target.RunAsync($"topics delete {Name} --yes");
    }

    [Fact]
    public async Task ARequestByZNode_DeletesNoCopyThatCannotBeKept()
    {
        await StartAsync("a");
        await Target.RunAsync($"topics alter {Name} {Kept}");

        await Target.RunAsync($"znodes create /admin/delete_topics/{Name}");

        await Poll.ForAsync(() => Target.RunAsync("znodes ls /admin/delete_topics"), left => !left.Contains(Name));
        Assert.Equal("0:a", await Target.ReadAsync(Name));
    }
}
