using StreamCoord.Security;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Apps;

/// <summary>One stored watch while this silo serves it: its deliveries, and the check that an observer still exists. Thread-safe.</summary>
internal sealed class RunningWatch : IDisposable
{
    private static readonly TimeSpan PingInterval = TimeSpan.FromMinutes(1);

    /// <summary>An app that ends leaves its observers behind. This is long enough to spare one that was only cut off.</summary>
    private const int MissedPingsMax = 60;

    private readonly CancellationTokenSource _stopping = new();
    private readonly IZNodeWatcher _watcher;
    private readonly OutsideCaller? _app;
    private readonly UserDirectory? _users;
    private volatile bool _isAbsent;
    private volatile bool _isGone;

    /// <exception cref="ArgumentException">The stored watch is invalid.</exception>
    public RunningWatch(StoredWatcher stored, long after, WatchServices parts)
    {
        var id = GrainId.Parse(stored.Watcher);
        (Stored, _watcher, _users) = (stored, parts.Grains.GetGrain<IZNodeWatcher>(id), parts.Users);
        _app = stored.Caller is null
            ? null
            : OutsideCaller.TryParse(stored.Caller) ?? throw new ArgumentException("The caller is invalid.");
        Delivery = new(stored, AppZNodes.IdentityOf(_app), after, DeliverAsync, parts.Tree, parts.Time);
        CancellationToken stop = _stopping.Token;
        Task.Run(() => Delivery.RunAsync(stop), stop).Ignore();
        (id.Type.IsClient() ? PingAsync(parts.Time, stop) : Task.CompletedTask).Ignore();
    }

    public StoredWatcher Stored { get; }

    public WatchDelivery Delivery { get; }

    /// <summary>True for an observer that has not answered its latest ping. That is usual after an app's restart.</summary>
    public bool IsAbsent => _isAbsent;

    /// <summary>True for an observer that has not answered for an hour.</summary>
    public bool IsGone => _isGone;

    public void Dispose() => _stopping.Cancel();

    // Orleans logs each call to a client that has gone, so only the pings look for one.
    private Task DeliverAsync(ZNodeEvent change) =>
        _isAbsent ? throw new TimeoutException("The observer does not answer.")
        : _app is { HasPassword: true } && _users?.Has(_app.Principal.Name) == false
            ? throw new UnauthorizedAccessException($"The user '{_app.Principal.Name}' was deleted.")
        : _watcher.OnChange(change);

    private async Task PingAsync(TimeProvider time, CancellationToken stop)
    {
        using var timer = new PeriodicTimer(PingInterval, time);
        for (int missed = 0; await timer.WaitForNextTickAsync(stop); )
        {
            Task ping = _watcher.Ping();
            await ping.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            missed = ping.IsCompletedSuccessfully ? 0 : missed + 1;
            (_isAbsent, _isGone) = (missed > 0, missed >= MissedPingsMax);
        }
    }
}

/// <summary>The silo's services that a <see cref="RunningWatch"/> uses. Immutable.</summary>
internal sealed record WatchServices(ICoordination Tree, IGrainFactory Grains, TimeProvider Time, UserDirectory? Users = null);
