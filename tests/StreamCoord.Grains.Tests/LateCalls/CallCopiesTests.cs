using System.Runtime.CompilerServices;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Hosting;
using StreamCoord.Grains.Partitions;
using StreamCoord.Grains.Tests.ZNodes;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Tests.LateCalls;

/// <summary>Of the copies of an app's call, one acts.</summary>
public sealed class CallCopiesTests
{
    // Only their classes matter.
    private static readonly object Public = RuntimeHelpers.GetUninitializedObject(typeof(PartitionGrain));
    private static readonly object Led = RuntimeHelpers.GetUninitializedObject(typeof(LedPartitionGrain));

    private readonly CallCopies[] _silos = [new(), new(), new()];

    [Theory, RunsIn(TestTier.Fast)]
    [InlineData(0, 0)]
    [InlineData(0, 1)]
    [InlineData(1, 0)]
    [InlineData(1, 1)]
    [InlineData(1, 2)]
    public void TheLeader_GetsOneCopy_ThroughAnyGateways(int first, int second) =>
        Assert.Equal([true, false, true], [Send(7, first), Send(7, second), Send(8, second)]);

    [Fact, RunsIn(TestTier.Fast)]
    public void ACall_MayBeForwardedSeveralTimes_ButNotOnwards()
    {
        Assert.True(_silos[1].TryAdmit(Public, 7));
        KeyValuePair<string, object>[] forwarded = [.. RequestContext.Entries];
        Assert.True(_silos[0].TryAdmit(Led, appCall: null));
        Assert.Empty(RequestContext.Entries);

        Array.ForEach(forwarded, entry => RequestContext.Set(entry.Key, entry.Value));

        Assert.True(_silos[0].TryAdmit(Led, appCall: null));
    }

    [Fact, RunsIn(TestTier.Fast)]
    public void AnEntry_Holds64Calls_AndOnlyTheOldestAreForgotten()
    {
        var seen = new SeenCalls(entriesMax: 20);

        Assert.All(Enumerable.Range(-640, 1_600), call => Assert.True(seen.TryAdd(call, silo: 1, isForwarded: false)));

        Assert.All(Enumerable.Range(384, 576), call => Assert.False(seen.TryAdd(call, silo: 1, isForwarded: false)));
        Assert.True(seen.TryAdd(-640, silo: 1, isForwarded: false));
    }

    [Fact]
    public async Task AConnectionThatLateCopiesHaveOpenedAgain_ServesNoCallOfTheFirst()
    {
        await using TreeSilo silo = await TreeSilo.StartAsync();
        var observer = new IdleObserver();
        IConnectionsObserver reference = silo.Grains.CreateObjectReference<IConnectionsObserver>(observer);
        IZNodeClientGrain connection = silo.Grains.GetGrain<IZNodeClientGrain>(Guid.NewGuid());
        await connection.Join(ZNodeCaller.Anonymous, reference);
        ZNodeReply opened = await connection.OpenSession(30_000);
        Assert.Equal(ZNodeError.Ok, await CreateAsync());

        await connection.Join(ZNodeCaller.Anonymous, reference);
        Assert.Equal(ZNodeError.ConnectionLoss, await CreateAsync());
        Assert.True((await connection.ResumeSession(opened.Session!.Session, opened.Session.Password, 30_000, Zxid.Zero)).IsOk);
        Assert.Equal(ZNodeError.ConnectionLoss, await CreateAsync());
        GC.KeepAlive(observer);

        async Task<ZNodeError> CreateAsync()
        {
            ConnectionZxid.Name(opened.Zxid.Value);
            return (await connection.Request(new CreateOperation("/a", null, AclEntry.Open), watch: false)).Error;
        }
    }

    // Silo 0 is the leader.
    private bool Send(long call, int gateway) =>
        _silos[gateway].TryAdmit(Public, call) && (gateway == 0 || _silos[0].TryAdmit(Led, appCall: null));

    private sealed class IdleObserver : IConnectionsObserver
    {
        public Task OnEvents(IReadOnlyList<ConnectionEvents> events) => Task.CompletedTask;
    }
}
