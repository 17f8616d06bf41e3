using StreamCoord.Grains.Cluster;
using StreamCoord.Replication;
using StreamCoord.Threads;

namespace StreamCoord.Grains.Replicas;

/// <summary>
/// Batches the pushes of all partitions to one node, and keeps their order. Pushes queue up while calls are in flight, so a thousand
/// heartbeats need one call. Thread-safe.
/// </summary>
internal sealed class PeerBatcher(NodeId node, IClusterNodes nodes, PushRoute route) : IThreadPoolWorkItem
{
    /// <summary>For each push of <see cref="PushRoute.Window"/>.</summary>
    private const int CallsInFlightMax = 4;

    private const int PushesPerCallMax = 2_000;

    /// <summary>Limits a call's size, because its pushes wait for each other's writes. A single push may exceed it.</summary>
    private const int BytesPerCallMax = 256 * 1_024;

    // Guards all fields.
    private readonly Lock _lock = new();
    private readonly Queue<OutgoingPush> _waiting = new();
    private int _inFlight;

    // True while Execute is queued or running. Only it starts calls, so they start in order.
    private bool _isSending;

    public PushRoute Route => route;

    // Requires the lock.
    private bool IsCallDue => _waiting.Count > 0 && _inFlight < CallsInFlightMax * route.Window;

    /// <summary>Queues a push.</summary>
    public void Send(OutgoingPush push)
    {
        lock (_lock)
        {
            _waiting.Enqueue(push);
            ScheduleIfDue();
        }
    }

    void IThreadPoolWorkItem.Execute()
    {
        while (Take() is { } pushes)
        {
            _ = CallAsync(pushes);
        }
    }

    // Requires the lock.
    private void ScheduleIfDue()
    {
        if (!_isSending && IsCallDue)
        {
            _isSending = true;
            FollowUps.Add(this);
        }
    }

    private async Task CallAsync(List<OutgoingPush> pushes)
    {
        IReadOnlyList<PushReply?>? replies;
        try
        {
            replies = nodes.Find(node) is { } silo ? await route.PushAsync(silo, [.. pushes.Select(push => push.ToMessage())]) : null;
        }
#pragma warning disable CA1031 // Every failure must be reported to the replicas.
        catch (Exception)
#pragma warning restore CA1031
        {
            replies = null;
        }
        lock (_lock)
        {
            _inFlight--;
            ScheduleIfDue();
        }
        for (int i = 0; i < pushes.Count; i++)
        {
            pushes[i].End(replies?[i], route.Window);
        }
        if (replies is not null)
        {
            // Dispose only on success, because a failed call may still be sending the buffers.
            pushes.ForEach(push => push.Data.Dispose());
        }
    }

    private List<OutgoingPush>? Take()
    {
        lock (_lock)
        {
            if (!IsCallDue)
            {
                _isSending = false;
                return null;
            }
            _inFlight++;
            List<OutgoingPush> taken = [];
            long sizeBytes = 0;
            while (
                taken.Count < PushesPerCallMax
                && _waiting.TryPeek(out OutgoingPush? next)
                && (taken.Count == 0 || sizeBytes + next.SizeBytes <= BytesPerCallMax)
            )
            {
                taken.Add(_waiting.Dequeue());
                sizeBytes += next.SizeBytes;
            }
            return taken;
        }
    }
}
