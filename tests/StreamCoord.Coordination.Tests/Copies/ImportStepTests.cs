using StreamCoord.Coordination.Copies;
using StreamCoord.Coordination.Tests.Watches;
using StreamCoord.Coordination.Tree;
using StreamCoord.ZNodes;
using StreamCoord.ZNodes.Copies;

namespace StreamCoord.Coordination.Tests.Copies;

public sealed class ImportStepTests
{
    private static readonly string Import = CopyPaths.OfImport(Guid.Empty);
    private static readonly PublishImport Publish = new(new Dictionary<string, int> { ["/"] = 40 });

    private readonly MemoryTree _here = new();
    private readonly TestWatcher _watcher = new();

    public ImportStepTests()
    {
        _here.Tree.Arm(_here.Tree.Project("/"), _watcher, WatchKinds.PersistentRecursive);
        var root = new WholeZNode
        {
            Path = "/a",
            Czxid = new(1),
            Mzxid = new(2),
            CtimeMs = 3,
            MtimeMs = 4,
            Version = 5,
            ChildrenCreated = 6,
            Aversion = 7,
            Pzxid = new(8),
        };
        var expired = new WholeZNode
        {
            Path = "/a/b",
            Owner = NodeOwner.OfTtl(1).Value,
            Pzxid = new(9),
        };
        _here.MustCopy(Import, new BeginCopy(), new HoldSubtree("/a", ZNodeCaller.Anonymous), new WriteCopies([root, expired]));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void UntilItIsPublished_ClientsNeitherSeeNorChangeIt(bool restarts)
    {
        if (restarts)
        {
            _here.Restart();
        }

        Assert.Equal(ZNodeError.NoNode, _here.Read(new ExistsOperation("/a/b")).Error);
        Assert.Equal(["zookeeper"], _here.Read(new GetChildrenOperation("/")).Names!);
        Assert.Equal(new ZNodeTree().FindStat("/"), _here.Read(new GetDataOperation("/")).Stat);
        Assert.Equal(ZNodeError.NoNode, _here.Write(new MultiOperation([new CheckOperation("/a")])).Error);
        WriteOperation[] writes =
        [
            new CreateOperation("/a", null, AclEntry.Open, MayExist: true),
            new SetDataOperation("/a/b", null),
            new DeleteTreeOperation("/a", 9),
            new DeleteTreeOperation(Import, 9),
        ];
        Assert.All(writes, write => Assert.Equal(ZNodeError.NoAuth, _here.Write(write).Error));
        Assert.Empty(_here.Tree.FindReapable(99, 9));
        Assert.Empty(_watcher.TakeTold());
    }

    [Fact]
    public void Publishing_AnnouncesTheRoot_AndKeepsEveryField()
    {
        var created = new WatchEvent(WatchEventType.Created, "/a", _here.Copy(Import, Publish).Zxid);

        Assert.Contains(created, _watcher.TakeTold());
        Assert.Contains(
            created,
            _here.Log.Batches[^1].Select(record => TreeRecords.EventOf(record.Key, record.Value, record.Value is null, created.Zxid))
        );
        _here.Restart();
        Assert.Equal(new ZNodeStat(new(1), new(2), 3, 4, 5, 11, 7, SessionId.None, 0, 1, new(8)), _here.Tree.FindStat("/a"));
        Assert.Equal("/s0000000040", _here.Write(new CreateOperation("/s", null, AclEntry.Open, CreateMode.PersistentSequential)).Path);
        Assert.Equal(["/a/b"], _here.Tree.FindReapable(99, 9));
        Assert.Equal(ZNodeError.NoNode, _here.Copy(Import, new DiscardImport()).Error);
    }

    [Theory]
    [InlineData("/a/b", WatchKinds.Data, WatchEventType.Created)]
    [InlineData("/a/b", WatchKinds.PersistentRecursive, WatchEventType.Created)]
    [InlineData("/a", WatchKinds.Persistent, WatchEventType.ChildrenChanged)]
    public void Publishing_FiresTheWatchesWithinTheSubtree(string path, WatchKinds kind, WatchEventType expected)
    {
        var watcher = new TestWatcher();
        _here.Tree.Disarm("/", _watcher, WatchKinds.PersistentRecursive);
        _here.Tree.Arm(_here.Tree.Project(path), watcher, kind);
        _here.MustCopy(Import, new WriteCopies([.. Enumerable.Range(0, 9).Select(i => new WholeZNode { Path = $"/a/b/{i}" })]));

        Zxid zxid = _here.Copy(Import, Publish).Zxid;

        Assert.Contains(new WatchEvent(expected, path, zxid), watcher.TakeTold());
        Assert.Equal(zxid, _here.Tree.FindStatForWatch(path)?.Mzxid);
    }

    [Theory]
    [InlineData("/outside")]
    [InlineData("/a/no/parent")]
    public void AfterAFailedStep_ItCanOnlyBeDiscarded(string path)
    {
        Assert.False(_here.Copy(Import, new WriteCopies([new WholeZNode { Path = "/a/c" }, new WholeZNode { Path = path }])).IsOk);

        Assert.False(_here.Copy(Import, Publish).IsOk);
        _here.MustCopy(_here.Sequencer.FindAbandonedImport(0)!, new DiscardImport());
        _here.Restart();
        Assert.Equal(new ZNodeTree().NodeCount, _here.Tree.NodeCount);
        Assert.Empty(_watcher.TakeTold());
    }

    [Fact]
    public void ASilentImport_IsAbandoned() =>
        Assert.Equal((null, Import), (_here.Sequencer.FindAbandonedImport(60_000), _here.Sequencer.FindAbandonedImport(60_001)));
}
