using StreamCoord.Replication;

namespace StreamCoord.Grains.Replicas;

/// <summary>
/// Batches the pushes of all partitions to one node. Pushes queue up while calls are in flight, so a thousand heartbeats need one call.
/// Thread-safe.
/// </summary>
internal sealed class PeerBatcher(NodeId node, Peers peers)
{
    private const int CallsInFlightMax = 4;
    private const int PushesPerCallMax = 2_000;

    /// <summary>Limits a call's size, so that it does not delay small calls between the silos. A single push may exceed it.</summary>
    private const int BytesPerCallMax = 256 * 1_024;

    // Guards _waiting and _inFlight, the number of running send loops.
    private readonly Lock _lock = new();
    private readonly Queue<OutgoingPush> _waiting = new();
    private int _inFlight;

    /// <summary>Queues a push.</summary>
    public void Send(OutgoingPush push)
    {
        lock (_lock)
        {
            _waiting.Enqueue(push);
            if (_inFlight == CallsInFlightMax)
            {
                return;
            }
            _inFlight++;
        }
        _ = Task.Run(RunAsync);
    }

    private async Task RunAsync()
    {
        while (Take() is { Count: > 0 } pushes)
        {
            IReadOnlyList<PushReply?>? replies = await TryCallAsync(pushes);
            for (int i = 0; i < pushes.Count; i++)
            {
                pushes[i].End(replies?[i]);
            }
            if (replies is not null)
            {
                // Dispose only on success, because a failed call may still be sending the buffers.
                pushes.ForEach(push => push.Data.Dispose());
            }
        }
    }

    private async Task<IReadOnlyList<PushReply?>?> TryCallAsync(List<OutgoingPush> pushes)
    {
        try
        {
            return peers.Find(node) is { } service ? await service.Push([.. pushes.Select(push => push.ToMessage())]) : null;
        }
#pragma warning disable CA1031 // Every failure must be reported to the replicas.
        catch (Exception)
#pragma warning restore CA1031
        {
            return null;
        }
    }

    private List<OutgoingPush> Take()
    {
        lock (_lock)
        {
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
            if (taken.Count == 0)
            {
                _inFlight--;
            }
            return taken;
        }
    }
}
