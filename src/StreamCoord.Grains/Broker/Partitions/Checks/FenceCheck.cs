using System.Runtime.CompilerServices;
using StreamCoord.Grains.Replicas;
using StreamCoord.Log;
using StreamCoord.Partitions;

namespace StreamCoord.Grains.Partitions.Checks;

/// <summary>
/// Accepts appends to a partition only from the holder of the topic's lock. Once a holder's record is in the log, no record from an earlier
/// holder follows it. This also covers a paused holder, and leader changes, because a new leader syncs the tree first.
/// </summary>
internal sealed class FenceCheck(FenceHolders holders) : IAppendCheck
{
    // The leader epoch in which the tree was last synced for a partition. Used only in an append's turn.
    private readonly ConditionalWeakTable<PartitionLog, StrongBox<LeaderEpoch>> _synced = [];

    public bool AppliesTo(string topic, TopicSettings config) => config.FencePath is not null;

    // The holder is compared in the append's turn, so that no record of a later holder can enter the log in between.
    public Verdict Check(ClientAppend append)
    {
        FenceClaim claim = FenceClaim.Read(append.Request, append.Log.Appends.DecompressedBytesMax);
        return new Verdict(InTurn: () => CheckHolderAsync(append, claim, append.Config.FencePath!));
    }

    private async ValueTask<AppendReply?> CheckHolderAsync(ClientAppend append, FenceClaim claim, string path)
    {
        StrongBox<LeaderEpoch> synced = _synced.GetValue(append.Log, _ => new(LeaderEpoch.Unknown));

        // By a later epoch, another leader may have accepted records from a newer holder.
        LeaderEpoch epoch = append.Log.Epoch;
        append.OnlyEpoch = epoch;
        bool isSynced = synced.Value == epoch && holders.IsCurrent;
        if (isSynced && holders.TryFind(path) is { } cached && claim.IsOf(cached))
        {
            return null;
        }
        try
        {
            FenceHolder holder = await Task.Run(() => holders.ReadAsync(path)).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            if (!isSynced || !claim.IsOf(holder))
            {
                await holders.SyncAsync().ConfigureAwait(false);
                holder = await holders.ReadAsync(path).ConfigureAwait(false);
                synced.Value = epoch;
            }
            return claim.IsOf(holder)
                ? null
                : AppendReply.Refused(
                    ErrorCode.PolicyViolation,
                    $"The topic accepts records only from the holder of the lock {path}, and {holder}. {claim}"
                );
        }
#pragma warning disable CA1031 // The producer should retry after any failure to read the tree.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            return AppendReply.Refused(
                ErrorCode.RequestTimedOut,
                $"The holder of the lock {path} cannot be determined. Retry the request. Cause: {failure.Message}"
            );
        }
    }
}
