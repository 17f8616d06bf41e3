using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Coordination.History;
using StreamCoord.Grains.Replicas;
using StreamCoord.Grains.Tests.ZNodes;
using StreamCoord.Grains.Undo;
using StreamCoord.Grains.ZNodes;
using StreamCoord.ZNodes;
using StreamCoord.ZNodes.Copies;

namespace StreamCoord.Grains.Tests.Undo;

/// <summary>Tests an undo of znodes whose history is compacted while the undo reads it.</summary>
public sealed class OvertakenUndoTests
{
    private const int HistoryBytes = 65_536;

    [Fact]
    public async Task AReplay_ThatCompactionOvertakes_IsRefused_InsteadOfReturningAnOlderVersion()
    {
        CancellationToken stop = TestContext.Current.CancellationToken;
        await using TreeSilo silo = await TreeSilo.StartAsync(
            new TreeSiloOptions
            {
                ZNodes = new() { HistoryBytes = HistoryBytes },
                // Only the test compacts.
                Log = log => (log.CompactionIntervalMs, log.MaintenanceIntervalMs) = (3_600_000, 3_600_000),
            }
        );
        TreeLog log = silo.Services.GetRequiredService<TreeLog>();
        await silo.MustAsync(new CreateOperation("/app", null, AclEntry.Open));
        await silo.MustAsync(new CreateOperation("/app/config", "old"u8.ToArray(), AclEntry.Open));
        // More than one read of the replay returns, so that its first has only the old version.
        await silo.MustAsync(new CreateOperation("/between", new byte[300_000], AclEntry.Open));
        await silo.MustAsync(new SetDataOperation("/app/config", "new"u8.ToArray()));
        await silo.MustAsync(new DeleteOperation("/app/config"));
        await silo.MustAsync(new DeleteOperation("/app"));
        string segment = silo.Disk.Find(".log").Single(path => path.Contains($"{TreePartition.TopicId}", StringComparison.Ordinal));
        await log.AllowCompactionAsync(log.EndOffset);
        await silo.MustAsync(new CreateOperation("/after", new byte[HistoryBytes], AclEntry.Open));
        using ZNodeDeletions deletions = ActivatorUtilities.CreateInstance<ZNodeDeletions>(silo.Services);
        DeletionRun run = Assert.Single(await deletions.ListAsync(stop));
        Assert.Equal(
            "new"u8.ToArray(),
            (await deletions.ReplayAsync(run, stop)).Finish(ZNodeCaller.Service, subtrees: null)[^1].Data?.ToArray()
        );

        var reading = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var compacted = new ManualResetEventSlim();
        silo.Disk.OnRead = path =>
        {
            if (path == segment && reading.TrySetResult())
            {
                compacted.Wait(stop);
            }
        };
        Task<SubtreeReplay> replay = Task.Run(() => deletions.ReplayAsync(run, stop), stop);
        try
        {
            await reading.Task.WaitAsync(stop);
            await (
                await silo.Services.GetRequiredService<ReplicaRegistry>().FindAsync(TreePartition.TopicId, 0)
            )!.Log.Maintenance.CompactAsync();
        }
        finally
        {
            compacted.Set();
        }

        CopyRefusedException refusal = await Assert.ThrowsAsync<CopyRefusedException>(async () =>
            (await replay).Finish(ZNodeCaller.Service, subtrees: null)
        );
        Assert.Contains("was cut short", refusal.Message, StringComparison.Ordinal);
    }
}
