using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Grains.ZNodes.Copies;
using StreamCoord.Partitions;
using StreamCoord.TestSupport;
using StreamCoord.ZNodes;
using StreamCoord.ZNodes.Copies;

namespace StreamCoord.Grains.Tests.ZNodes;

/// <summary>Steps a follower by hand between two trees, to place faults exactly.</summary>
public sealed class TreeMirrorTests(ITestOutputHelper output) : IAsyncLifetime
{
    private TreeSilo _source = null!;
    private TreeSilo _copy = null!;

    private TreeMirrors Mirrors => _copy.Services.GetRequiredService<TreeMirrors>();

    public async ValueTask InitializeAsync()
    {
        (_source, _copy) = (await TreeSilo.StartAsync(), await TreeSilo.StartAsync());
        await _source.MustAsync(new MultiOperation([Create("/p"), Create("/p/a"), Create("/p/a/x"), Create("/p/other")]));
        await Mirrors.HoldAsync("m", ["/p/a"], replaces: false);
        await CatchUpAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await _source.DisposeAsync();
        await _copy.DisposeAsync();
    }

    [Fact]
    public async Task AfterAPowerFailure_EachTransactionArrivesOnceAndWhole()
    {
        int seed = TestSeed.Next();
        output.WriteLine($"Seed {seed}");
        Zxid before = _copy.Tree.AppliedZxid;
        await _source.MustAsync(new MultiOperation([Create("/p/a/y"), new DeleteOperation("/p/a/x")]));
        await CatchUpAsync();
        await _source.MustAsync(new MultiOperation([Create("/p/a/x"), new DeleteOperation("/p/a/y")]));

        await _copy.CrashAsync(new Random(seed));
        await CatchUpAsync();

        List<WatchEvent> events = await _copy
            .Tree.ReadHistoryAsync(ZNodeCaller.Service, "/p", WatchKinds.PersistentRecursive, before, TestContext.Current.CancellationToken)
            .ToListAsync(TestContext.Current.CancellationToken);
        Assert.Equal([2, 2], events.CountBy(change => change.Zxid).Select(transaction => transaction.Value));
        Assert.Equal(ZNodeError.NoNode, (await _copy.RunAsync(new ExistsOperation("/p/other"))).Error);
    }

    [Fact]
    public async Task WhenCompactionHasRemovedADeletion_TheDifferenceIsCopied()
    {
        await _source.MustAsync(Create("/p/a/gone"));
        await CatchUpAsync();
        var created = new Offset((await Mirrors.FindAsync("m"))!.Offset);
        await _source.MustAsync(new DeleteOperation("/p/a/gone"));
        Offset afterDeletion = (await _source.Log.Describe()).HighWatermark;
        await _source.MustAsync(Create("/p/a/new"));

        await CatchUpAsync(from => from == created ? afterDeletion : from);

        Assert.Equal(ZNodeError.NoNode, (await _copy.RunAsync(new ExistsOperation("/p/a/gone"))).Error);
    }

    [Fact]
    public async Task AnImportInTheSource_ArrivesOnlyWhenItIsPublished()
    {
        CopyCalls calls = _source.Services.GetRequiredService<CopyCalls>();
        string import = Coordination.Copies.CopyPaths.OfImport(Guid.NewGuid());
        await calls.RunAsync(
            import,
            new BeginCopy(),
            new HoldSubtree("/p/a/i", ZNodeCaller.Service),
            new WriteCopies([new WholeZNode { Path = "/p/a/i" }])
        );
        await CatchUpAsync();
        await Mirrors.ReleaseAsync("m");
        await Mirrors.HoldAsync("m", ["/p/a"], replaces: true);
        await CatchUpAsync();
        Assert.Null((await Mirrors.FindAsync("m"))!.SavedAt);

        await calls.RunAsync(import, new PublishImport(new Dictionary<string, int>()));
        await CatchUpAsync();

        await _copy.MustAsync(new ExistsOperation("/p/a/i"));
    }

    [Fact]
    public async Task ASourceThatLostTransactions_OverwritesNothingUntilAReset()
    {
        await _source.MustAsync(Create("/p/a/y"));
        await CatchUpAsync();
        await _source.DisposeAsync();
        _source = await TreeSilo.StartAsync();

        Assert.Contains("has lost", (await Assert.ThrowsAsync<CopyRefusedException>(() => CatchUpAsync())).Message);
        await Task.WhenAll(Enumerable.Range(0, 20).Select(i => _source.MustAsync(Create($"/{i}"))));
        Assert.Contains("has lost", (await Assert.ThrowsAsync<CopyRefusedException>(() => CatchUpAsync())).Message);
        await _copy.MustAsync(new ExistsOperation("/p/a/y"));
        Assert.True((await Mirrors.FindAsync("m"))!.HasDiverged);

        await _source.MustAsync(new MultiOperation([Create("/p"), Create("/p/a")]));
        await Mirrors.ResetAsync("m");
        await CatchUpAsync();
        await _copy.MustAsync(new ExistsOperation($"{(await Mirrors.FindAsync("m"))!.SavedAt}/p/a/y"));
    }

    [Fact]
    public async Task PathsInUseAndStaleTasks_AreRefused()
    {
        string[][] refused =
        [
            ["/"],
            ["a"],
            ["/config"],
            ["/brokers/x"],
            ["/b", "/b/c"],
            ["/p"],
            ["/p/a/x"],
        ];
        foreach (string[] roots in refused)
        {
            await Assert.ThrowsAsync<CopyRefusedException>(() => Mirrors.HoldAsync("other", roots, replaces: true));
        }
        await Assert.ThrowsAsync<CopyRefusedException>(() => Mirrors.HoldAsync("other", ["/b"], false, new CheckOperation("/p", 1)));
    }

    private static CreateOperation Create(string path) => new(path, null, AclEntry.Open);

    private async Task CatchUpAsync(Func<Offset, Offset>? skip = null)
    {
        TreeFollower follower = await Mirrors.FollowAsync("m");
        var source = new OneBatchAtATime(_source.Log, skip ?? (from => from));
        await Poll.UntilAsync(async () => await follower.StepAsync(source, TestContext.Current.CancellationToken) == 0, pauseMsMax: 1);
        var read = new ExistsOperation("/p/a");
        Assert.Equal((await _source.MustAsync(read)).Stat, (await _copy.MustAsync(read)).Stat);
    }

    private sealed class OneBatchAtATime(IPartitionGrain log, Func<Offset, Offset> skip) : ITreeSource
    {
        public async Task<(ReadOnlyMemory<byte> Batches, Offset End)?> FetchAsync(Offset from, CancellationToken stop)
        {
            FetchReply reply = await log.Fetch(new FetchRequest(skip(from), 1, 0));
            using RecordData data = reply.Data;
            return reply.Error == ErrorCode.OffsetOutOfRange ? null : (data.Bytes.ToArray(), reply.HighWatermark);
        }
    }
}
