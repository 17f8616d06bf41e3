using StreamCoord.Coordination.Sessions;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Health;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.ZNodes;

/// <summary>
/// Says how long this silo may serve clients from its own replica of the tree. A silo that is cut off sees no changes, so its clients
/// would keep relying on locks that others have taken (ADR 0061). A standalone silo always serves. One per silo; thread-safe.
/// </summary>
internal sealed class TreeLease(TreeFeed feed, IClusterNodes nodes, TimeProvider time, ClusterContact? contact = null)
{
    public const string Lapsed = "This silo has lost contact with the leader of the znode tree. Use another silo, or retry.";

    /// <summary>A client without a session is treated like one with the shortest default timeout.</summary>
    private const int SessionlessTimeoutMs = 4_000;

    private const long Never = long.MinValue;

    /// <summary>Reads wait until the last confirmation is this old, which is longer than a failover takes.</summary>
    private static readonly TimeSpan FailOverMax = TimeSpan.FromSeconds(10);

    /// <summary>Long enough for a report, so that a silo that was only paused refuses nothing.</summary>
    private static readonly TimeSpan WaitMin = TimeSpan.FromSeconds(1);

    private readonly bool _isStandalone = nodes is LoneNode;

    // Guards _renewed and _applying, and writes to _confirmedAt.
    private readonly Lock _lock = new();
    private TaskCompletionSource _renewed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    // The one confirmation that waits for this silo's replica.
    private Task _applying = Task.CompletedTask;

    // When the newest report was sent that the sequencer has confirmed, and whose zxid this silo has applied.
    private long _confirmedAt = Never;

    /// <summary>True if the silo may accept connections, and serve clients that have no session.</summary>
    public bool IsServing => Covers(0);

    /// <summary>Returns true if the silo may respond to a session that has this timeout; 0 means no session.</summary>
    public bool Covers(int timeoutMs)
    {
        if (_isStandalone)
        {
            return true;
        }
        TimeSpan age = FindAge();
        // Only a silo that can reach the next leader gains by waiting for it.
        return age.TotalMilliseconds < SessionTimeouts.ServedMs(timeoutMs > 0 ? timeoutMs : SessionlessTimeoutMs)
            && (age.TotalMilliseconds < SessionlessTimeoutMs || contact?.Problem is null);
    }

    /// <summary>Waits through a failover for <see cref="IsServing"/>.</summary>
    /// <exception cref="CoordinationUnavailableException">The lease was not renewed.</exception>
    public async Task RequireAsync()
    {
        long since = time.GetTimestamp();
        TimeSpan limit = FindAge() is var age && age < FailOverMax - WaitMin ? FailOverMax - age : WaitMin;
        for (Task renewed = Volatile.Read(ref _renewed).Task; !IsServing; renewed = Volatile.Read(ref _renewed).Task)
        {
            TimeSpan left = limit - time.GetElapsedTime(since);
            if (left.TotalMilliseconds < 1)
            {
                throw new CoordinationUnavailableException(Lapsed);
            }
            await renewed.WaitAsync(left, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Records the confirmation of a report. It counts once this silo's replica has caught up with it.</summary>
    public void Confirm(long sentTimestamp, Zxid committed)
    {
        lock (_lock)
        {
            if (feed.Tree.Applied >= committed)
            {
                Renew(sentTimestamp);
            }
            else if (_applying.IsCompleted)
            {
                _applying = RenewWhenAppliedAsync(sentTimestamp, committed);
                _applying.Ignore();
            }
        }
    }

    private TimeSpan FindAge() => Volatile.Read(ref _confirmedAt) is var at and not Never ? time.GetElapsedTime(at) : TimeSpan.MaxValue;

    private async Task RenewWhenAppliedAsync(long sentTimestamp, Zxid committed)
    {
        await feed.WaitAppliedAsync(committed);
        Renew(sentTimestamp);
    }

    private void Renew(long sentTimestamp)
    {
        lock (_lock)
        {
            Volatile.Write(ref _confirmedAt, Math.Max(_confirmedAt, sentTimestamp));
            Interlocked.Exchange(ref _renewed, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
        }
    }
}
