using Microsoft.Extensions.Logging;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Replicas;

namespace StreamCoord.Grains.Health;

/// <summary>
/// Notices that the silo is isolated: it reaches neither the store nor another silo. A silo that reaches only other silos keeps serving
/// the partitions that it leads. One that reaches only the store is soon declared dead. Thread-safe.
/// </summary>
internal sealed partial class ClusterContact(
    IClusterStore store,
    IClusterNodes nodes,
    IPeers peers,
    IClusterMembershipService membership,
    TimeProvider time,
    ILogger<ClusterContact> logger
) : BackgroundJob(new JobSchedule(IntervalMs) { RunsAtStartup = false }, time, logger), IReadinessCheck
{
    /// <summary>The interval between checks, and the timeout of each call.</summary>
    private const int IntervalMs = 2_000;

    /// <summary>Longer than an interval and a check in which the store does not answer.</summary>
    private static readonly TimeSpan SilenceMax = TimeSpan.FromSeconds(7);

    // When the latest successful check ended. Compared with the clock on each request, so that a process is not ready when it resumes
    // from a long pause. Accessed with Interlocked.
    private long _contactAt = time.GetTimestamp();

    // Whether the latest log line says that the silo is isolated. Only the rounds use it.
    private bool _isLogged;

    public string? Problem =>
        IsIsolated
            ? $"This silo has had no contact with the {store.Name} or another silo, so it cannot serve. "
                + "Check the network and the other silos. It resumes by itself."
            : null;

    private bool IsIsolated => Time.GetElapsedTime(Interlocked.Read(ref _contactAt)) > SilenceMax;

    protected override Task StartAsync()
    {
        Interlocked.Exchange(ref _contactAt, Time.GetTimestamp());
        return base.StartAsync();
    }

    protected override async Task RunRoundAsync(CancellationToken stopping)
    {
        if (await HasContactAsync(stopping))
        {
            Interlocked.Exchange(ref _contactAt, Time.GetTimestamp());
        }
        stopping.ThrowIfCancellationRequested();
        if (_isLogged != IsIsolated)
        {
            _isLogged = !_isLogged;
            (_isLogged ? (Action<ILogger, string>)LogIsolated : LogReconnected)(logger, store.Name);
        }
    }

    // An isolated silo may have been declared dead, which only the store can tell it.
    private async Task<bool> HasContactAsync(CancellationToken stopping)
    {
        if (await CompletesAsync(store.ListDirectoriesAsync(), stopping))
        {
            return !IsIsolated || await CompletesAsync(membership.Refresh(cancellationToken: stopping).AsTask(), stopping);
        }
        NodeId[] others = [.. nodes.Alive.Select(replica => replica.Node).Where(node => node != nodes.Self)];
        if (IsIsolated || others.Length == 0)
        {
            return others.Length == 0;
        }
        // No lease has the empty id, so the call changes nothing.
        await foreach (
            Task<bool> call in Task.WhenEach(others.Select(node => CompletesAsync(peers.RenewAsync(node, Guid.Empty), stopping)))
        )
        {
            if (await call)
            {
                return true;
            }
        }
        return false;
    }

    private async Task<bool> CompletesAsync(Task call, CancellationToken stopping)
    {
        call.Ignore();
        await call.WaitAsync(TimeSpan.FromMilliseconds(IntervalMs), Time, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return call.IsCompletedSuccessfully;
    }

    [LoggerMessage(2854, LogLevel.Warning, "This silo is isolated and not ready: neither the {Store} nor another silo answers.")]
    private static partial void LogIsolated(ILogger logger, string store);

    [LoggerMessage(2855, LogLevel.Information, "This silo reaches the {Store} again, and is ready.")]
    private static partial void LogReconnected(ILogger logger, string store);
}
