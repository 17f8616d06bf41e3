using StreamCoord.Log;
using StreamCoord.Partitions;

namespace StreamCoord.Grains.Partitions.Fencing;

/// <summary>
/// Accepts appends to a partition only from the holder of the topic's lock. Once a holder's record is in the log, no record from an earlier
/// holder follows it. This also covers a paused holder, and leader changes, because a new leader syncs the tree first.
/// </summary>
/// <remarks>
/// Thread-safe. Appends that need a holder lookup are queued, so that they reach the log in call order. Usually the holder is cached and no
/// append waits.
/// </remarks>
internal sealed class PartitionFence(PartitionLog log, FenceHolders holders)
{
    private readonly Lock _gate = new();

    // The last queued lookup; each one waits for the previous. Guarded by _gate.
    private Task _entering = Task.CompletedTask;

    // The leader epoch in which the tree was last synced. Written only by the queued lookups.
    private LeaderEpoch _synced = LeaderEpoch.Unknown;

    /// <summary>
    /// Appends like <see cref="PartitionLog.AppendAsync"/>. Returns <see cref="ErrorCode.PolicyViolation"/> if the producer does not hold
    /// the lock, or <see cref="ErrorCode.RequestTimedOut"/> if the holder cannot be determined.
    /// </summary>
    public Task<AppendReply> AppendAsync(AppendRequest request, string path)
    {
        FenceClaim claim = FenceClaim.Read(request, log.DecompressedBytesMax);
        lock (_gate)
        {
            if (_entering.IsCompleted && _synced == log.Epoch && holders.TryFind(path) is { } holder && claim.IsOf(holder))
            {
                return AppendAsync(request, _synced);
            }
            Task<Task<AppendReply>> entering = EnterAsync(_entering, request, claim, path);
            _entering = entering;
            return entering.Unwrap();
        }
    }

    // The outer task completes when the append is queued in the log or rejected.
    private async Task<Task<AppendReply>> EnterAsync(Task before, AppendRequest request, FenceClaim claim, string path)
    {
        await before.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        try
        {
            LeaderEpoch epoch = log.Epoch;
            FenceHolder holder = await holders.ReadAsync(path).ConfigureAwait(false);
            if (_synced != epoch || !claim.IsOf(holder))
            {
                await holders.SyncAsync().ConfigureAwait(false);
                holder = await holders.ReadAsync(path).ConfigureAwait(false);
                _synced = epoch;
            }
            return claim.IsOf(holder)
                ? AppendAsync(request, epoch)
                : Refuse(
                    ErrorCode.PolicyViolation,
                    $"The topic accepts records only from the holder of the lock {path}, and {holder}. {claim}"
                );
        }
#pragma warning disable CA1031 // The producer should retry after any failure to read the tree.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            return Refuse(
                ErrorCode.RequestTimedOut,
                $"The holder of the lock {path} cannot be determined. Retry the request. Cause: {failure.Message}"
            );
        }
    }

    private static Task<AppendReply> Refuse(ErrorCode error, string message) => Task.FromResult(AppendReply.Refused(error, message));

    // Append only in the epoch in which the tree was checked. By a later epoch, another leader may have accepted records from a newer
    // holder.
    private async Task<AppendReply> AppendAsync(AppendRequest request, LeaderEpoch epoch)
    {
        AppendReply reply = await log.AppendAsync(request.Data, request.Acks, epoch).ConfigureAwait(false);
        return reply.Error == ErrorCode.FencedLeaderEpoch
            ? AppendReply.Refused(ErrorCode.NotLeaderOrFollower, "The partition's leader epoch changed. Retry the request.")
            : reply;
    }
}
