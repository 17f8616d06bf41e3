using System.Collections.Concurrent;
using StreamCoord.Log.Scheduling;
using StreamCoord.Memory;

namespace StreamCoord.Grains.Replicas;

/// <summary>
/// Limits the batches that this silo has read for a node, and that the node has not answered. Writers do not wait for a slow follower, so
/// every partition would otherwise hold full pushes for it. One per silo; thread-safe.
/// </summary>
internal sealed class PushMemory
{
    /// <summary>For each class, so that none waits for the memory of another. Enough for 1 GB/s at a round trip of 30 ms.</summary>
    public const int BytesPerNodeMax = 32 * 1024 * 1024;

    private readonly ConcurrentDictionary<(NodeId, DiskClass), ByteBudget> _budgets = new();

    public ByteBudget Of(NodeId node, DiskClass kind) => _budgets.GetOrAdd((node, kind), static _ => new ByteBudget(BytesPerNodeMax));
}
