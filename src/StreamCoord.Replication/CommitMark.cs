namespace StreamCoord.Replication;

/// <summary>
/// What a replica knows to be committed. Every later leader starts its epoch at or above this offset, so a record of a later epoch below
/// it proves that its leader had lost committed records. Immutable.
/// </summary>
/// <param name="Offset">A high watermark.</param>
/// <param name="Epoch">The leader epoch in which it was reached.</param>
public readonly record struct CommitMark(Offset Offset, LeaderEpoch Epoch)
{
    /// <summary>Nothing is known to be committed.</summary>
    public static readonly CommitMark None = new(Offset.Zero, LeaderEpoch.Unknown);

    /// <summary>Returns the mark after a leader epoch has reached a high watermark.</summary>
    public CommitMark Raise(Offset highWatermark, LeaderEpoch epoch) => highWatermark > Offset ? new(highWatermark, epoch) : this;

    /// <summary>Returns the part of the mark that a log with this end offset has.</summary>
    public CommitMark LimitTo(Offset end) => this with { Offset = Offset.Min(Offset, end) };

    /// <summary>Returns the mark that holds in an epoch. An unclean election cancels it.</summary>
    public CommitMark In(LeaderEpoch epoch) => UncleanEpochs.IsBetween(Epoch, epoch) ? None : this;

    /// <summary>True if a record of this epoch cannot be at this offset.</summary>
    public bool Excludes(Offset offset, LeaderEpoch epoch) => offset < Offset && epoch > Epoch;
}
