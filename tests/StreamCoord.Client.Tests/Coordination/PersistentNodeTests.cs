using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Client.Tests.Clusters;
using StreamCoord.TestSupport;
using StreamCoord.ZNodes;

namespace StreamCoord.Client.Tests.Coordination;

/// <summary>An ephemeral znode is recreated after session loss or manual deletion, and a tree cache sees every change.</summary>
public sealed class PersistentNodeTests : IClassFixture<InsideSilo>
{
    private readonly InsideSilo _silo;
    private readonly ICoordination _tree;

    public PersistentNodeTests(InsideSilo silo) => (_silo, _tree) = (silo, silo.Services.GetRequiredService<ICoordination>());

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Node_IsRestored_AfterSessionEndDeletionOrChange()
    {
        await using TreeCache cache = await _silo.Client.OpenTreeCacheAsync("/kept", Stop);
        await using (PersistentNode node = await _silo.Client.KeepZNodeAsync("/kept/a/b", "one"u8.ToArray(), Stop))
        {
            await Poll.UntilAsync(() => IsThere(cache, "one"));
            ZNodeStat first = Find(cache).Stat;

            await RequestAsync(new CloseSessionOperation(first.EphemeralOwner));
            await Poll.UntilAsync(() => IsThere(cache, "one") && Find(cache).Stat.EphemeralOwner != first.EphemeralOwner);
            await RequestAsync(new DeleteOperation("/kept/a/b"));
            await RequestAsync(new SetDataOperation("/kept/a/b", "two"u8.ToArray()));
            await Poll.UntilAsync(() => IsThere(cache, "one"));

            Task[] sets = [.. Enumerable.Range(0, 20).Select(i => node.SetAsync(System.Text.Encoding.ASCII.GetBytes($"{i}"), Stop))];
            await Task.WhenAll(sets);
            await Poll.UntilAsync(() => IsThere(cache, "19"));
        }
        await Poll.UntilAsync(() => !cache.ZNodes.ContainsKey("/kept/a/b"));
    }

    [Fact]
    public async Task APersistentZNodeAtThePath_IsNotReplaced()
    {
        await using ZNodeSession session = await _silo.Client.OpenSessionAsync(cancellationToken: Stop);
        await session.CreateAsync("/settings", "stored"u8.ToArray(), cancellationToken: Stop);

        ZNodeException refusal = await Assert.ThrowsAsync<ZNodeException>(() => _silo.Client.KeepZNodeAsync("/settings", null, Stop));

        Assert.Equal(ZNodeError.NodeExists, refusal.Error);
        Assert.Equal("stored", (await session.GetAsync("/settings", cancellationToken: Stop)).Text);
    }

    [Fact]
    public async Task InvalidNode_IsReportedAtOnce()
    {
        Assert.Equal(
            ZNodeError.BadArguments,
            (await Assert.ThrowsAsync<ZNodeException>(() => _silo.Client.KeepZNodeAsync("no/path", null, Stop))).Error
        );
        Assert.Equal(
            ZNodeError.BadArguments,
            (await Assert.ThrowsAsync<ZNodeException>(() => _silo.Client.OpenTreeCacheAsync("/ends/", Stop))).Error
        );
    }

    private static ZNodeData Find(TreeCache cache) => cache.ZNodes.GetValueOrDefault("/kept/a/b");

    private static bool IsThere(TreeCache cache, string text) => Find(cache).Text == text;

    private async Task RequestAsync(WriteOperation operation)
    {
        ZNodeReply reply = await _tree.RequestAsync(ZNodeCaller.Service, operation);
        Assert.True(reply.IsOk || reply.Error == ZNodeError.NoNode, reply.Message);
    }
}
