using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Grains.Tests.Groups;
using StreamCoord.Grains.Tests.ZNodes;
using StreamCoord.Groups;
using StreamCoord.Log;
using StreamCoord.Log.Space;
using StreamCoord.TestSupport;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Tests.Replicas;

/// <summary>What a silo still answers while a write to its disk does not return.</summary>
public sealed class HungDiskTests
{
    [Fact]
    public async Task TheTree_IsDescribed_AndAListOfGroupsEnds()
    {
        await using TreeSilo silo = await GroupSilo.StartAsync();
        CancellationToken stop = TestContext.Current.CancellationToken;
        (var hung, var repaired) = (
            new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously),
            new TaskCompletionSource()
        );
        silo.Disk.OnFlush = () =>
        {
            hung.TrySetResult();
            repaired.Task.Wait(stop);
        };
        try
        {
            silo.RunAsync(new CreateOperation("/a", null, AclEntry.Open)).Ignore();
            await hung.Task.WaitAsync(RealTime.Limit(10), stop);
            silo.Disk.OnLookup = () => repaired.Task.Wait(stop);
            // No job watches a simulated disk.
            DiskStalls stalls = silo.Services.GetRequiredService<LogManager>().Stalls;
            await Poll.AdvanceUntilAsync(stalls.Check, () => stalls.IsStalled);

            TreeDescription tree = await silo.Tree.DescribeAsync().WaitAsync(RealTime.Limit(10), stop);
            ListGroupsReply groups = await silo.Grains.GetGrain<IGroupCatalogueGrain>(0).List();

            Assert.InRange(tree.NodeCount, 1, int.MaxValue);
            // A call that has timed out is reported in these words.
            Assert.DoesNotContain("could not be reached", groups.Message ?? "", StringComparison.Ordinal);
        }
        finally
        {
            repaired.SetResult();
        }
    }
}
