namespace StreamCoord.Gateway.Http;

/// <summary>
/// Checks the caller's current permissions and charges its quota for each chunk of a record transfer. One instance per request; calls must
/// not overlap.
/// </summary>
/// <param name="context">The request.</param>
/// <param name="authentication">Rechecks the permissions.</param>
/// <param name="count">Charges bytes to the quota and returns the delay before the next chunk.</param>
/// <param name="time">The clock.</param>
internal sealed class TransferGuard(HttpContext context, HttpAuthentication authentication, Func<long, TimeSpan> count, TimeProvider time)
{
    private TimeSpan _wait;

    /// <summary>Receives the bytes of each chunk and each delay, for the user's metrics.</summary>
    public required Action<long, TimeSpan> Counted { get; init; }

    /// <summary>Checks permissions and waits for any throttle delay before the next chunk.</summary>
    /// <exception cref="RequestException">The permission was revoked.</exception>
    public async ValueTask PassAsync(CancellationToken stop)
    {
        authentication.AdmitAgain(context);
        if (_wait > TimeSpan.Zero)
        {
            TimeSpan wait = _wait;
            _wait = TimeSpan.Zero;
            Counted(0, wait);
            await Task.Delay(wait, time, stop);
            authentication.AdmitAgain(context);
        }
    }

    /// <summary>Charges transferred bytes to the quota.</summary>
    public void Count(long bytes)
    {
        if (bytes > 0)
        {
            Counted(bytes, TimeSpan.Zero);
            _wait = count(bytes);
        }
    }
}
