using System.Collections.Concurrent;
using StreamCoord.Grains.Cluster;
using StreamCoord.Replication;
using StreamCoord.Threads;

namespace StreamCoord.Grains.Replicas;

/// <summary>
/// Selects the replicas that need periodic work, and renews the leases that the idle ones share (ADR 0030). An idle replica costs nothing
/// until it changes, a shared lease ends or the live nodes change. One per silo; thread-safe, but only one caller may tick.
/// </summary>
internal sealed class ReplicaTicks
{
    // Their heartbeats share one call to each node. Other pushes to that node wait until it has left.
    private const int ReplicasPerCall = 128;

    // The lease period and the heartbeat interval are the same for all partitions.
    private static readonly ReplicationOptions Timing = new();

    private readonly IPeers _peers;
    private readonly MonotonicClock _clock;

    // The replicas that have had peers. Unreplicated partitions need no ticks.
    private readonly ConcurrentDictionary<PartitionReplica, bool> _all = new();

    // Those that are not idle, each at most once.
    private readonly ConcurrentQueue<PartitionReplica> _due = new();

    private readonly TaskCompletionSource _started = new(TaskCreationOptions.RunContinuationsAsynchronously);

    // Set by WakeAll. The tick clears it, so that it also wakes a replica that became idle during the change.
    private bool _wakesAll;

    // Set by NoteBusy, and cleared by TakeWasBusy.
    private bool _wasBusy;

    public ReplicaTicks(IPeers peers, IClusterNodes nodes, MonotonicClock clock)
    {
        (_peers, _clock) = (peers, clock);
        nodes.Changed += WakeAll;
    }

    /// <summary>The shared leases of the local leaders.</summary>
    public SharedLeases Leases { get; } = new(Timing);

    /// <summary>The shared leases that the local followers have granted.</summary>
    public LeaseGrants Grants { get; } = new(Timing);

    /// <summary>Completes when the first replica is added.</summary>
    public Task Started => _started.Task;

    /// <summary>Starts to tick a replica. Idempotent.</summary>
    public void Add(PartitionReplica replica)
    {
        if (_all.TryAdd(replica, true))
        {
            _due.Enqueue(replica);
            _started.TrySetResult();
        }
    }

    /// <summary>Includes a replica in the next tick. Only the replica calls this, which knows that it is not included yet.</summary>
    public void Schedule(PartitionReplica replica) => _due.Enqueue(replica);

    /// <summary>Includes all replicas in the next tick, after a change that may concern any of them.</summary>
    public void WakeAll() => Volatile.Write(ref _wakesAll, true);

    /// <summary>Handles another node's renewal. Returns false if the lease has ended.</summary>
    public bool TryRenew(Guid grant) => Grants.TryRenew(grant, _clock.NowMs);

    /// <summary>Notes that a replica may have changed. A partition's only replica calls it, because it gets no ticks.</summary>
    public void NoteBusy()
    {
        // A write for each append would move the cache line between the cores.
        if (!Volatile.Read(ref _wasBusy))
        {
            Volatile.Write(ref _wasBusy, true);
        }
    }

    /// <summary>Returns whether any replica may have changed since the last call.</summary>
    public bool TakeWasBusy() => Interlocked.Exchange(ref _wasBusy, false);

    /// <summary>Sends the due renewals, then runs an action for each replica that is not idle.</summary>
    public void Tick(Action<PartitionReplica> work)
    {
        long nowMs = _clock.NowMs;
        foreach (SharedLease lease in Leases.TakeDue(nowMs))
        {
            _ = RenewAsync(lease, nowMs);
        }
        (bool hasLeaseEnded, bool hasGrantEnded) = (Leases.RemoveEnded(nowMs), Grants.RemoveEnded(nowMs));
        if (Interlocked.Exchange(ref _wakesAll, false) || hasLeaseEnded || hasGrantEnded)
        {
            foreach ((PartitionReplica replica, _) in _all)
            {
                replica.Wake();
            }
        }
        for (int left = _due.Count; left > 0; left -= ReplicasPerCall)
        {
            TickTogether(Math.Min(left, ReplicasPerCall), work);
        }
    }

    private void TickTogether(int count, Action<PartitionReplica> work)
    {
        using FollowUps.Scope scope = FollowUps.Collect();
        for (int left = count; left > 0 && _due.TryDequeue(out PartitionReplica? replica); left--)
        {
            if (replica.IsRemoved)
            {
                _all.TryRemove(replica, out _);
                continue;
            }
            work(replica);
            replica.Ticker.EndTick();
            NoteBusy();
        }
    }

    private async Task RenewAsync(SharedLease lease, long sentMs)
    {
        try
        {
            if (await _peers.RenewAsync(lease.Node, lease.Grant))
            {
                lease.Confirm(sentMs);
            }
            else
            {
                lease.End();
            }
        }
#pragma warning disable CA1031 // A later renewal succeeds, or the lease expires.
        catch (Exception)
#pragma warning restore CA1031
        {
            // The partitions report an unreachable follower.
        }
    }
}
