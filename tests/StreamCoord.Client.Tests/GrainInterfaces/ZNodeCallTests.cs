using StreamCoord.Client.Tests.Clusters;
using StreamCoord.Grains;
using StreamCoord.TestSupport;
using StreamCoord.ZNodes;

#pragma warning disable xUnit1051 // Apps make most of these calls without a token.

namespace StreamCoord.Client.Tests.GrainInterfaces;

public sealed class ZNodeCallTests(OutsideFixture outside)
{
    private readonly string _root = $"/{outside.NewName()}";

    private IZNodeTree Tree => outside.Grains.GetZNodeTree();

    [Fact]
    public async Task AMultiThatOverflowsAWatchsQueue_RepeatsNoEvent()
    {
        var watcher = new Watcher(outside.Grains);
        await At("").Create();
        await At("").Watch(watcher.Reference, isRecursive: true);
        await At("/first").Create();
        await watcher.NextAsync();
        string[] paths = [.. Enumerable.Range(0, 2_500).Select(i => $"{_root}/{i}")];

        await Tree.Multi([.. paths.Select(path => new CreateOperation(path, null, AclEntry.Open))]);
        await At("/last").Create();

        Assert.Equal(paths.Append($"{_root}/last").Select(path => $"Created {path}"), await watcher.TakeAsync(paths.Length + 1));
        await At("").Unwatch(watcher.Reference);
    }

    [Fact]
    public async Task ARenewal_DoesNotWaitForACallThatHangs()
    {
        var tree = new HangingTree();

        await tree.RenewSession(new SessionTicket(1, [], TimeSpan.FromMinutes(1)));

        Assert.Equal(2, tree.Calls);
    }

    [Fact]
    public async Task AZNode_IsCreatedWithItsParents_AndChangesOnlyAtItsVersion()
    {
        IZNode color = At("/shop/color");

        Assert.Equal($"{_root}/shop/color", await color.Create("blue"));
        Assert.Equal(1, await color.Set("green", (await color.Get()).Version));

        await AssertFailsAsync(ZNodeError.NodeExists, () => color.Create("red"));
        await AssertFailsAsync(ZNodeError.BadVersion, () => color.Set("red", version: 0));
        await AssertFailsAsync(ZNodeError.BadVersion, () => color.Delete(version: 0));
        await AssertFailsAsync(ZNodeError.NotEmpty, () => At("/shop").Delete());
        Assert.Equal(("green", null), ((await color.Get()).Text, (await At("/shop").Get()).Data));
        await color.Delete(version: 1);
        Assert.False(await color.Exists());
        await AssertFailsAsync(ZNodeError.NoNode, () => color.Get());
    }

    [Fact]
    public async Task EveryMode_MakesItsKindOfZNode_AndTheEphemeralOnesEndWithTheirSession()
    {
        SessionTicket session = await Tree.OpenSession(TimeSpan.FromSeconds(40));

        foreach (CreateMode mode in Enum.GetValues<CreateMode>())
        {
            TimeSpan timeToLive = mode >= CreateMode.PersistentWithTtl ? TimeSpan.FromHours(1) : default;
            await At($"/{(int)mode}-").Create(null, mode, session, timeToLive);
        }
        await Tree.RenewSession(session);
        Assert.Equal(["0-", "1-", "2-0000000002", "3-0000000003", "4-", "5-", "6-0000000006"], await At("").GetChildren());
        await AssertFailsAsync(ZNodeError.AuthFailed, () => Tree.CloseSession(session with { Password = new byte[16] }));
        await Tree.CloseSession(session);
        await Tree.CloseSession(session);

        Assert.Equal(["0-", "2-0000000002", "4-", "5-", "6-0000000006"], await At("").GetChildren());
        await AssertFailsAsync(ZNodeError.SessionExpired, () => Tree.RenewSession(session));
        await AssertFailsAsync(ZNodeError.SessionExpired, () => At("/late").Create(mode: CreateMode.Ephemeral, session: session));
    }

    [Fact]
    public async Task AMulti_MakesAllChangesOrNone()
    {
        await At("/a").Create("1");
        WriteOperation[] changes = [new SetDataOperation($"{_root}/a", "2"u8.ToArray()), new DeleteOperation($"{_root}/b")];

        ZNodeException refusal = await AssertFailsAsync(ZNodeError.NoNode, () => Tree.Multi(changes));
        Assert.Equal([ZNodeError.Ok, ZNodeError.NoNode], refusal.Results.Select(result => result.Error));
        Assert.Equal("1", (await At("/a").Get()).Text);

        await At("/b").Create();
        Assert.Equal(2, (await Tree.Multi(changes)).Count);
        Assert.Equal(("2", false), ((await At("/a").Get()).Text, await At("/b").Exists()));
    }

    [Fact]
    public async Task AWrongCall_NamesItsCause()
    {
        (Func<Task> Call, string Cause)[] wrong =
        [
            (() => outside.Grains.GetGrain<IZNode>("shop/color").Get(), "like '/shop/color'"),
            (() => At("/a/").Create(), "must not end with"),
            (() => At("/a").Create(mode: CreateMode.Ephemeral), "needs a session"),
            (() => At("/a").Create(mode: (CreateMode)99), "no create mode"),
            (() => At("/a").Create(mode: CreateMode.PersistentWithTtl), "TTL"),
            (() => At("/a").Create(acl: [null!]), "is null"),
            (() => At("/a").Create(new byte[2 << 20]), "bytes"),
            (() => At("/a").Watch(null!), "watcher is null"),
            (() => At("/a").Watch(outside.Grains.GetGrain<IZNodeWatcher>(GrainId.Create("window", "1"))), "another Orleans cluster"),
            (() => Tree.Multi(null!), "operations is null"),
            (() => Tree.Multi([null!]), "Each operation"),
            (() => Tree.Multi([new DeleteOperation(null!)]), "Each operation"),
            (() => Tree.Multi([new CloseSessionOperation(new(1))]), "Each operation"),
            (() => Tree.RenewSession(null!), "session is null"),
        ];

        foreach ((Func<Task> call, string cause) in wrong)
        {
            Assert.Contains(cause, (await Assert.ThrowsAsync<ZNodeException>(call)).Message, StringComparison.Ordinal);
        }
        Assert.False(await At("").Exists());
    }

    [Fact]
    public async Task AWatcher_GetsEveryChangeInOrder_AlsoAfterItThrows_UntilItUnwatches()
    {
        (Watcher own, Watcher deep) = (new(outside.Grains), new(outside.Grains));
        int calls = 0;
        own.Before = () => ++calls <= 2 ? throw new InvalidOperationException("Not yet.") : Task.CompletedTask;
        await At("").Watch(own.Reference);
        await At("").Watch(own.Reference);
        await At("").Watch(deep.Reference, isRecursive: true);

        await At("/a").Create();
        await At("/a").Set("x");
        await At("").Set("y");

        Assert.Equal([$"Created {_root}", $"ChildrenChanged {_root}", $"DataChanged {_root}"], await own.TakeAsync(3));
        Assert.Equal([$"Created {_root}", $"Created {_root}/a", $"DataChanged {_root}/a", $"DataChanged {_root}"], await deep.TakeAsync(4));
        // The two watches start in the order of these calls, so the second shows that the first has ended.
        await At("").Unwatch(own.Reference);
        await At("/a").Watch(own.Reference);
        await At("/a").Set("z");
        Assert.Equal([$"DataChanged {_root}/a"], await own.TakeAsync(1));
        await At("").Set("unseen");
        await At("/a").Delete();
        Assert.Equal([$"Deleted {_root}/a"], await own.TakeAsync(1));
        await Task.WhenAll(At("/a").Unwatch(own.Reference), At("").Unwatch(deep.Reference));
    }

    [Fact]
    public async Task ASlowWatcher_CatchesUpFromTheLog()
    {
        const int Count = 1_500;
        var released = new TaskCompletionSource();
        var watcher = new Watcher(outside.Grains);
        await At("").Watch(watcher.Reference);
        await At("").Create();
        await watcher.NextAsync();
        watcher.Before = () => released.Task;

        await Task.WhenAll(Enumerable.Range(0, Count).Select(_ => At("").Set("x")));
        released.SetResult();

        List<long> zxids = [];
        while (zxids.Count == 0 || zxids[^1] != (await At("").Get()).Stat.Mzxid.Value)
        {
            zxids.Add((await watcher.NextAsync()).Zxid);
        }
        Assert.Equal(Count, zxids.Distinct().Count());
        Assert.Equal(zxids.Order(), zxids);
        await At("").Unwatch(watcher.Reference);
    }

    [Fact]
    public async Task NoClient_CanReadOrChangeAStoredWatch()
    {
        var watcher = new Watcher(outside.Grains);
        await At("").Watch(watcher.Reference);

        // Other tests add and remove theirs meanwhile.
        await Poll.UntilAsync(async () =>
        {
            IReadOnlyList<string> names = await outside.Grains.GetGrain<IZNode>("/streamcoord/watchers").GetChildren();
            IZNode stored = outside.Grains.GetGrain<IZNode>($"/streamcoord/watchers/{names[0]}");
            Func<Task>[] calls = [() => stored.Get(), () => stored.Set("{}")];
            ZNodeException[] refusals = await Task.WhenAll(calls.Select(Assert.ThrowsAsync<ZNodeException>));
            return refusals.All(refusal => refusal.Error == ZNodeError.NoAuth);
        });
        await At("").Unwatch(watcher.Reference);
    }

    private static async Task<ZNodeException> AssertFailsAsync(ZNodeError expected, Func<Task> call)
    {
        ZNodeException refusal = await Assert.ThrowsAsync<ZNodeException>(call);
        Assert.Equal(expected, refusal.Error);
        return refusal;
    }

    private IZNode At(string below) => outside.Grains.GetGrain<IZNode>(_root + below);

    private sealed class HangingTree : IZNodeTree
    {
        public int Calls { get; private set; }

        public Task RenewOnce(SessionTicket session, CancellationToken cancellationToken) =>
            ++Calls == 1 ? new TaskCompletionSource().Task : Task.CompletedTask;

        public Task<IReadOnlyList<ZNodeReply>> Multi(
            IReadOnlyList<WriteOperation> operations,
            SessionTicket? session,
            CancellationToken cancellationToken
        ) => throw new NotSupportedException();

        public Task<SessionTicket> OpenSession(TimeSpan timeout, CancellationToken cancellationToken) => throw new NotSupportedException();

        public Task CloseSession(SessionTicket session, CancellationToken cancellationToken) => throw new NotSupportedException();
    }
}
