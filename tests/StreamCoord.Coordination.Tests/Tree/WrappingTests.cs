using StreamCoord.Coordination.Copies;
using StreamCoord.Coordination.Tests.Copies;
using StreamCoord.Coordination.Tree;
using StreamCoord.ZNodes;
using StreamCoord.ZNodes.Copies;

namespace StreamCoord.Coordination.Tests.Tree;

/// <summary>Tests znodes that are imported with counters at the end of their range.</summary>
public sealed class WrappingTests
{
    private static readonly CreateOperation Sequential = new("/a/n-", null, AclEntry.Open, CreateMode.PersistentSequential);

    private readonly MemoryTree _tree = new();

    [Fact]
    public void AVersion_SkipsMinusOne_SoOneOfTwoConditionalWritesWins()
    {
        Import(
            new()
            {
                Path = "/a",
                Version = -2,
                Aversion = -2,
            }
        );

        int version = _tree.Write(new SetDataOperation("/a", null, -2)).Stat!.Value.Version;

        Assert.Equal(ZNodeError.Ok, _tree.Write(new SetDataOperation("/a", null, version)).Error);
        Assert.Equal(ZNodeError.BadVersion, _tree.Write(new SetDataOperation("/a", null, version)).Error);
        Assert.Equal(0, _tree.Write(new SetAclOperation("/a", AclEntry.Open)).Stat!.Value.Aversion);
    }

    [Fact]
    public void TheLastSequenceNumber_IsFollowedByARefusal_UntilTheParentIsCreatedAgain()
    {
        Import(new() { Path = "/a", ChildrenCreated = int.MaxValue });
        Assert.Equal([("/a", 1L)], _tree.Tree.FindEndingSequences());

        Assert.Equal("/a/n-2147483647", _tree.Write(Sequential).Path);
        _tree.Restart();

        Assert.Contains("/a has used up its sequence numbers", _tree.Write(Sequential).Message, StringComparison.Ordinal);
        Assert.Equal([("/a", 0L)], _tree.Tree.FindEndingSequences());
        Assert.True(_tree.Write(new DeleteOperation("/a/n-2147483647")).IsOk);
        Assert.True(_tree.Write(new DeleteOperation("/a")).IsOk);
        Assert.True(_tree.Write(new CreateOperation("/a", null, AclEntry.Open)).IsOk);
        Assert.Equal("/a/n-0000000000", _tree.Write(Sequential).Path);
        Assert.Empty(_tree.Tree.FindEndingSequences());
    }

    [Fact]
    public void TheEndOfASequence_IsReportedLongBefore()
    {
        Import(new() { Path = "/a", ChildrenCreated = 1_499_999_999 });
        Assert.Empty(_tree.Tree.FindEndingSequences());

        Assert.True(_tree.Write(Sequential).IsOk);

        Assert.Equal([("/a", 647_483_648L)], _tree.Tree.FindEndingSequences());
    }

    [Fact]
    public void NamedChildren_Continue_AndBringNoNumberBack()
    {
        Import(new() { Path = "/a", ChildrenCreated = -1 });

        Assert.True(_tree.Write(new CreateOperation("/a/named", null, AclEntry.Open)).IsOk);

        Assert.Equal(-1, _tree.Tree.FindStat("/a")!.Value.Cversion);
        Assert.Equal(ZNodeError.BadArguments, _tree.Write(Sequential).Error);
        Assert.Empty(_tree.Tree.FindEndingSequences());
    }

    [Fact]
    public void AnEmptyContainer_IsDeleted_AlsoAfterItsCounterHasWrapped()
    {
        Import(
            new()
            {
                Path = "/a",
                Owner = NodeOwner.Container.Value,
                ChildrenCreated = int.MinValue,
            }
        );

        Assert.Equal(["/a"], _tree.Tree.FindReapable(nowMs: 0, countMax: 10));
    }

    private void Import(WholeZNode znode) =>
        _tree.MustCopy(
            CopyPaths.OfImport(Guid.Empty),
            new BeginCopy(),
            new HoldSubtree(znode.Path, ZNodeCaller.Anonymous),
            new WriteCopies([znode with { Czxid = new(1), Mzxid = new(1), Pzxid = new(2) }]),
            new PublishImport(new Dictionary<string, int>())
        );
}
