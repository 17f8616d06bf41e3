using StreamCoord.Log.Scheduling;

namespace StreamCoord.Grains.Replicas;

/// <summary>
/// Chooses the class of a partition's pushes to one node. Live pushes overtake bulk ones, and a follower rejects a push that comes early.
/// So a partition stays in bulk while it has a push in flight. One caller at a time begins pushes; any thread may end them.
/// </summary>
internal sealed class PushLane
{
    // Interlocked.
    private int _inFlight;
    private DiskClass _class;

    public DiskClass Begin(bool isInternal, bool isLarge)
    {
        bool staysBulk = Interlocked.Increment(ref _inFlight) > 1 && _class == DiskClass.Bulk;
        return _class =
            isInternal ? DiskClass.Control
            : isLarge || staysBulk ? DiskClass.Bulk
            : DiskClass.Live;
    }

    public void End() => Interlocked.Decrement(ref _inFlight);
}
