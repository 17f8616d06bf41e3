using StreamCoord.Coordination.Copies;
using StreamCoord.Coordination.Tests.Tree;
using StreamCoord.Coordination.Tests.Watches;
using StreamCoord.TestSupport;
using StreamCoord.ZNodes;
using StreamCoord.ZNodes.Copies;

namespace StreamCoord.Coordination.Tests.Copies;

public sealed class MirrorStepTests(ITestOutputHelper output)
{
    private static readonly string Mirror = CopyPaths.OfMirror("m");
    private static readonly Guid Writer = Guid.NewGuid();
    private static readonly CopyStep[] Start =
    [
        new BeginCopy(),
        new HoldSubtree("/a", ZNodeCaller.Service) { Replaces = true },
        new ClaimMirror(Writer),
    ];

    [Fact]
    public void RandomWrites_ArriveExactly_ThroughCompactionsRestartsAndFailovers()
    {
        int seed = TestSeed.Next();
        output.WriteLine($"Seed {seed}");
        var random = new Random(seed);
        (MemoryTree source, MemoryTree copy) = (new(), new());
        for (int round = 0; round < 20; round++, (source, copy) = (copy, source))
        {
            SessionId session = source.Write(new OpenSessionOperation(9_000, new NodeId(1))).Session!.Session;
            WriteUnseen();
            var image = new SourceImage(long.MaxValue);
            source.Log.Compacted(random.Next(source.Log.Batches.Count)).Select(Decode).ToList().ForEach(image.Apply);
            copy.MustCopy(Mirror, Start);
            Advance(image.ChangesFrom(HeldZNodes.List(copy.Tree, ["/a"])));
            Assert.Empty(image.ChangesFrom(HeldZNodes.List(copy.Tree, ["/a"])));
            for (int i = 0; i < 100; i++)
            {
                if (source.Write(i == 99 ? new CloseSessionOperation(session) : Operation(random, 7), session).IsOk)
                {
                    Advance(Decode(source.Log.Batches[^1]).Changes);
                }
            }
            copy.MustCopy(Mirror, new ReleaseMirror(Writer));
            while (copy.Tree.Applied.Epoch <= source.Tree.Applied.Epoch)
            {
                copy.Restart();
            }
            Assert.Equal(Describe(source), Describe(copy));
            session = source.Write(new OpenSessionOperation(9_000, new NodeId(1))).Session!.Session;
            WriteUnseen();

            void WriteUnseen() => Enumerable.Range(0, 30).ToList().ForEach(_ => source.Write(Operation(random, 7), session));
        }

        void Advance(IReadOnlyList<CopiedChange> changes)
        {
            copy.MustCopy(Mirror, new AdvanceMirror(Writer, changes, []));
            Assert.Equal(Describe(source), Describe(copy));
        }
    }

    [Fact]
    public void AMirror_FiresWatches_AndHasOneWriter()
    {
        (MemoryTree here, TestWatcher watcher) = (new(), new());
        here.Tree.Arm(here.Tree.Project("/a"), watcher, WatchKinds.PersistentRecursive);
        here.MustCopy(Mirror, Start);
        var write = new AdvanceMirror(Writer, [new WholeZNode { Path = "/a" }, new WholeZNode { Path = "/a", Version = 1 }], []);

        Zxid zxid = here.Copy(Mirror, write).Zxid;

        Assert.Equal([new(WatchEventType.Created, "/a", zxid), new WatchEvent(WatchEventType.DataChanged, "/a", zxid)], watcher.TakeTold());
        Assert.Equal((zxid, zxid), (here.Tree.FindStatForWatch("/a")?.Mzxid, here.Tree.FindStat("/")?.Pzxid));
        here.MustCopy(Mirror, new ClaimMirror(Guid.NewGuid()));
        Assert.Equal(ZNodeError.SessionMoved, here.Copy(Mirror, write).Error);
        here.Restart();
        Assert.Contains("the mirror 'm'", here.Write(new DeleteOperation("/a")).Message);
    }

    [Fact]
    public void AnImage_IsBounded()
    {
        var source = new MemoryTree();
        source.Write(new CreateOperation("/a", new byte[1_000], AclEntry.Open));

        Assert.Throws<CopyRefusedException>(() => new SourceImage(1_000).Apply(Decode(source.Log.Batches[^1])));
    }

    private static WriteOperation Operation(Random random, int kinds)
    {
        string path = string.Concat(Enumerable.Range(0, random.Next(1, 4)).Select(_ => random.Next(3) == 0 ? "/ab" : "/a"));
        ReadOnlyMemory<byte>? data = random.Next(3) == 0 ? default(ReadOnlyMemory<byte>?) : BitConverter.GetBytes(random.Next());
        return random.Next(kinds) switch
        {
            0 or 1 => new CreateOperation(path, data, AclEntry.Open),
            2 => new CreateOperation(path, data, AclEntry.Open, (CreateMode)random.Next(5)),
            3 => new SetDataOperation(path, data),
            4 => new DeleteTreeOperation(path, 4),
            5 => new SetAclOperation(path, [.. AclEntry.Open, new(ZNodePermissions.Read, "sasl", $"{random.Next()}")]),
            _ => new MultiOperation([Operation(random, 5), Operation(random, 5)]),
        };
    }

    private static SourceTransaction Decode(MemoryLog.Record[] batch)
    {
        var transaction = new SourceTransaction(new SubtreeSet("/a"), new Offset(batch[0].Offset), new Offset(batch[^1].Offset + 1));
        Array.ForEach(batch, record => transaction.Add(record.Key, record.Value));
        return transaction;
    }

    private static string[] Describe(MemoryTree side) =>
        [
            .. from node in side.Tree.Find("/a")?.ChildrenFirst() ?? []
            where !node.Owner.IsEphemeral
            orderby node.Path
            let data = Convert.ToHexString(side.Log.DataAt(node.DataOffset) ?? [])
            select $"{node.Path} {node.Image with { Acl = [] }} {node.Acl[^1]} {node.Counters} {data}",
        ];
}
