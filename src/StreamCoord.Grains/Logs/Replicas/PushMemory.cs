using System.Collections.Concurrent;
using StreamCoord.Log.Scheduling;
using StreamCoord.Memory;
using StreamCoord.Replication;

namespace StreamCoord.Grains.Replicas;

/// <summary>
/// Limits the batches that this silo has read for a node, and that the node has not answered. Writers do not wait for a slow follower, so
/// every partition would otherwise hold full pushes for it. One per silo; thread-safe.
/// </summary>
internal sealed class PushMemory(ReplicationOptions options)
{
    /// <summary>For each class, so that none waits for the memory of another. Bulk pushes may get less.</summary>
    public const int BytesPerNodeMax = BulkPushWindow.BytesMax;

    private readonly ConcurrentDictionary<NodeId, Peer> _peers = new();

    public ByteBudget Of(NodeId node, DiskClass kind) => PeerOf(node).Of(kind);

    /// <summary>Records that a bulk push has to wait for its memory.</summary>
    public void NoteWait(NodeId node) => PeerOf(node).HasWaited = true;

    /// <summary>Adapts the limit of bulk pushes to the time that a push has taken.</summary>
    public void Ended(OutgoingPush push, long nowMs)
    {
        Peer peer = PeerOf(push.Plan.Node);
        lock (peer.Window)
        {
            if (push.Class != DiskClass.Bulk)
            {
                peer.Window.SmallEnded(push.Push.SentAtMs, nowMs);
                return;
            }
            int beforeBytes = peer.Window.SizeBytes;
            peer.Window.BulkEnded(push.SizeBytes, push.Push.SentAtMs, nowMs, peer.HasWaited);
            peer.HasWaited = false;
            peer.Bulk.Return(peer.Window.SizeBytes - beforeBytes);
        }
    }

    private Peer PeerOf(NodeId node) => _peers.GetOrAdd(node, static (_, options) => new Peer(new BulkPushWindow(options)), options);

    private sealed class Peer(BulkPushWindow window)
    {
        private readonly ByteBudget _control = new(BytesPerNodeMax);
        private readonly ByteBudget _live = new(BytesPerNodeMax);

        /// <summary>Guarded by its own monitor.</summary>
        public BulkPushWindow Window => window;

        /// <summary>Its limit stays at the first size of the window. Changes of that are returned to it, or taken from it.</summary>
        public ByteBudget Bulk { get; } = new(window.SizeBytes);

        /// <summary>True if a push has waited for that budget since the last bulk push ended. A race only loses one observation.</summary>
        public bool HasWaited { get; set; }

        public ByteBudget Of(DiskClass kind) =>
            kind switch
            {
                DiskClass.Control => _control,
                DiskClass.Live => _live,
                _ => Bulk,
            };
    }
}
