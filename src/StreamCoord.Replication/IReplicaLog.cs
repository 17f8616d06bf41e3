namespace StreamCoord.Replication;

/// <summary>The log state that the replication state machines need. Read on the caller's thread, between log changes.</summary>
/// <remarks>Always <see cref="StartOffset"/> &lt;= <see cref="FlushedOffset"/> &lt;= <see cref="EndOffset"/>.</remarks>
public interface IReplicaLog
{
    /// <summary>The first offset on this replica's disk. Everything below it was committed.</summary>
    Offset StartOffset { get; }

    /// <summary>The first offset that clients may read. It is below <see cref="StartOffset"/> if the tier has earlier records.</summary>
    Offset ReadableStart => StartOffset;

    /// <summary>The tier is known to have the records below this offset. They are all committed.</summary>
    Offset TieredEnd => Offset.Zero;

    /// <summary>The offset after the last batch.</summary>
    Offset EndOffset { get; }

    /// <summary>Everything below survives a power failure.</summary>
    Offset FlushedOffset { get; }

    /// <summary>The leader epoch of the record before an offset; <see cref="LeaderEpoch.Unknown"/> at the start of the log.</summary>
    LeaderEpoch EpochBefore(Offset offset);

    /// <summary>
    /// The end offset of the highest epoch at or below <paramref name="epoch"/>; <see cref="StartOffset"/> if there is none.
    /// </summary>
    Offset EndOf(LeaderEpoch epoch);
}
