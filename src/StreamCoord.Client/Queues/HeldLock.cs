using StreamCoord.Groups;

namespace StreamCoord.Client.Queues;

/// <summary>Renews the lock of one job, and tells when it has run out. Disposing ends the renewals. Safe for concurrent use.</summary>
internal sealed class HeldLock(TimeSpan duration, TimeSpan renewFor, TimeProvider time) : IDisposable
{
    // Never disposed, because a renewal in flight may still use it.
    private readonly CancellationTokenSource _lost = new(duration, time);
    private readonly PeriodicTimer _renewals = new(duration / 3, time);

    public CancellationToken Lost => _lost.Token;

    public void Keep(Func<Task<GroupReply?>> renew) => RenewAsync(renew).Ignore();

    public void Lose()
    {
        _renewals.Dispose();
        _lost.CancelAsync().Ignore();
    }

    public void Dispose()
    {
        _renewals.Dispose();
        _lost.CancelAfter(Timeout.InfiniteTimeSpan);
    }

    private async Task RenewAsync(Func<Task<GroupReply?>> renew)
    {
        long taken = time.GetTimestamp();
        using PeriodicTimer renewals = _renewals;
        while (
            await renewals.WaitForNextTickAsync().ConfigureAwait(false)
            && !Lost.IsCancellationRequested
            && time.GetElapsedTime(taken) < renewFor
        )
        {
            long sent = time.GetTimestamp();
            // A refusal does not end the lock early, because the group may only forbid renewals.
            if (await renew().ConfigureAwait(false) is { Error: ErrorCode.None })
            {
                // The leader renewed the lock before the response arrived, which may have taken long.
                TimeSpan left = duration - time.GetElapsedTime(sent);
                _lost.CancelAfter(left > TimeSpan.Zero ? left : TimeSpan.Zero);
            }
        }
    }
}
