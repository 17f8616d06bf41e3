using StreamCoord.Coordination.Copies;
using StreamCoord.Grains.Recovery;
using StreamCoord.ZNodes;
using StreamCoord.ZNodes.Copies;

namespace StreamCoord.Grains.ZNodes.Copies;

/// <summary>Sends the steps of copies to the sequencer. Every failure is a <see cref="CopyRefusedException"/>. Thread-safe.</summary>
internal sealed class CopyCalls(ZNodeGrains grains, TreeFeed feed)
{
    private ITreeCopyGrain Sequencer => grains.Sequencer.AsReference<ITreeCopyGrain>();

    public Task SyncAsync() => CallAsync(async () => await feed.WaitAppliedAsync(await grains.Sequencer.Sync()));

    /// <summary>Makes this tree's zxids continue above those of a source.</summary>
    public Task ExceedAsync(Zxid source) => CallAsync(() => Sequencer.RaiseEpoch(CopyRules.EpochAbove(source)));

    /// <summary>Makes this cluster's counters continue above those that a mirror's source may have issued.</summary>
    public async Task ExceedUnknownAsync(DateTimeOffset now)
    {
        LeaderEpoch epoch = LostHistory.EpochAfter(LeaderEpoch.Unknown, now, now);
        await CallAsync(() => Sequencer.RaiseEpoch(epoch));
        await SyncAsync();
    }

    /// <summary>Completes when the steps are durable and applied on this silo.</summary>
    public Task RunAsync(string copy, params IReadOnlyList<CopyStep> steps) =>
        CallAsync(async () =>
        {
            ZNodeReply reply = await Sequencer.Copy(copy, [.. steps]);
            await feed.WaitAppliedAsync(reply.Zxid);
            if (!reply.IsOk)
            {
                throw new CopyRefusedException(reply.Error, reply.Message!);
            }
        });

    private static async Task CallAsync(Func<Task> call)
    {
        try
        {
            await call();
        }
        catch (Exception failure) when (failure.IsUnavailable())
        {
            throw new CopyRefusedException(ZNodeError.ConnectionLoss, $"The znode tree is unavailable: {failure.Brief()}");
        }
    }
}
