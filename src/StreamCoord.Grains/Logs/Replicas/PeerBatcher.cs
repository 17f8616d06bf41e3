using StreamCoord.Grains.Cluster;
using StreamCoord.Log.Scheduling;
using StreamCoord.Replication;
using StreamCoord.Threads;

namespace StreamCoord.Grains.Replicas;

/// <summary>
/// Batches the pushes of all partitions to one node. Pushes queue up while calls are in flight, so a thousand heartbeats need one
/// call. Bulk pushes have calls of their own, which the others overtake. Otherwise all keep their order. Thread-safe.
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
    private readonly Line _prompt = new();
    private readonly Line _bulk = new();
    private long _lastNumber;

    // True while Execute is queued or running. Only it starts calls, so they start in order.
    private bool _isSending;

    public PushRoute Route => route;

    // Requires the lock.
    private Line? DueLine =>
        HasNext(_prompt) && HasRoom(_prompt) ? _prompt
        : HasNext(_bulk) && HasRoom(_bulk) ? _bulk
        : null;

    /// <summary>Queues a push.</summary>
    public void Send(OutgoingPush push)
    {
        lock (_lock)
        {
            (push.Class == DiskClass.Bulk ? _bulk : _prompt).Waiting.Enqueue((push, ++_lastNumber));
            ScheduleIfDue();
        }
    }

    void IThreadPoolWorkItem.Execute()
    {
        while (Take() is var (line, pushes))
        {
            _ = CallAsync(line, pushes);
        }
    }

    // Requires the lock.
    private void ScheduleIfDue()
    {
        if (!_isSending && DueLine is not null)
        {
            _isSending = true;
            FollowUps.Add(this);
        }
    }

    private async Task CallAsync(Line line, List<OutgoingPush> pushes)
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
            line.InFlight--;
            ScheduleIfDue();
        }
        for (int i = 0; i < pushes.Count; i++)
        {
            // A partition leaves bulk only with nothing in flight (PushLane), so its small pushes stop overlapping until then.
            bool isLeavingBulk = line == _bulk && pushes[i].SizeBytes <= DiskScheduler.LiveBytesMax / 2;
            pushes[i].End(replies?[i], isLeavingBulk ? 1 : route.Window);
        }
        if (replies is not null)
        {
            // Dispose only on success, because a failed call may still be sending the buffers.
            pushes.ForEach(push => push.Data.Dispose());
        }
    }

    private (Line, List<OutgoingPush>)? Take()
    {
        lock (_lock)
        {
            if (DueLine is not { } line)
            {
                _isSending = false;
                return null;
            }
            line.InFlight++;
            List<OutgoingPush> taken = [];
            long sizeBytes = 0;
            while (
                taken.Count < PushesPerCallMax
                && HasNext(line)
                && line.Waiting.Peek().Push is var next
                && (taken.Count == 0 || sizeBytes + next.SizeBytes <= BytesPerCallMax)
            )
            {
                taken.Add(line.Waiting.Dequeue().Push);
                sizeBytes += next.SizeBytes;
            }
            return (line, taken);
        }
    }

    private bool HasRoom(Line line) => line.InFlight < CallsInFlightMax * route.Window;

    // A bulk push never overtakes an earlier push, which may be of the same partition.
    private bool HasNext(Line line) =>
        line.Waiting.Count > 0 && (_prompt.Waiting.Count == 0 || line.Waiting.Peek().Number <= _prompt.Waiting.Peek().Number);

    private sealed class Line
    {
        public Queue<(OutgoingPush Push, long Number)> Waiting { get; } = new();

        public int InFlight { get; set; }
    }
}
