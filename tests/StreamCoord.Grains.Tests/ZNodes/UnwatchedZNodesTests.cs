using StreamCoord.Grains.Tests.ZNodes.Checking;
using StreamCoord.TestSupport;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Tests.ZNodes;

/// <summary>Tests that every way of losing a watch unpins the znode's grain.</summary>
public sealed class UnwatchedZNodesTests
{
    private static readonly TimeSpan Limit = RealTime.Limit(seconds: 20);

    [Fact]
    public async Task AZNode_IsUnpinned_WhenItsLastWatchFiresOrIsRemoved()
    {
        using var unpinned = new SemaphoreSlim(0);
        await using TreeSilo silo = await TreeSilo.StartAsync(
            new TreeSiloOptions
            {
                ZNodes = new ZNodeOptions { TickTimeMs = 20 },
                Silo = builder =>
                    builder.AddIncomingGrainCallFilter(context =>
                    {
                        if (context.InterfaceMethod?.Name == nameof(IZNodeGrain.Unpin))
                        {
                            unpinned.Release();
                        }
                        return context.Invoke();
                    }),
            }
        );
        await using var client = new WatchingClient(silo.Tree, new Random(0));
        Sent[] endings =
        [
            new(new CreateOperation("/a", null, AclEntry.Open)),
            new(new SetDataOperation("/a", new byte[1])),
            new(new DeleteOperation("/a")),
            new(Path: "/a", Remove: WatchKinds.Data),
        ];

        foreach (Sent ending in endings)
        {
            await client.SendAsync(new Sent(new ExistsOperation("/a"), Watch: true));
            await client.SendAsync(ending);

            Assert.True(await unpinned.WaitAsync(Limit, TestContext.Current.CancellationToken), $"Still pinned after {ending}.");
        }
    }
}
