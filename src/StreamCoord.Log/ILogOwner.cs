namespace StreamCoord.Log;

/// <summary>
/// What a log needs from its partition's replica. The log calls it on any thread, and often under its own locks, so nothing here may block.
/// </summary>
public interface ILogOwner
{
    /// <summary>
    /// True if another replica is away. Compaction then keeps tombstones and markers, because that replica would never learn of them, and
    /// would keep the records that they end.
    /// </summary>
    bool IsReplicaAway { get; }

    /// <summary>How long tombstones and markers stay at least, because a replica may lack them before it counts as away.</summary>
    long UnnoticedLagMs { get; }

    /// <summary>True if compaction must keep tombstones and markers, because consumers could not read them.</summary>
    bool KeepsTombstones { get; }

    /// <summary>The log's end offset or flushed offset has changed.</summary>
    void OnMoved();

    /// <summary>An offset or the <see cref="LogHealth"/> may have changed.</summary>
    void OnChanged();

    /// <summary>The log has stopped accepting appends in its leader epoch.</summary>
    void OnEpochEnded();
}
