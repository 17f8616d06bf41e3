namespace StreamCoord.Log.Epochs;

/// <summary>The first offset written in an epoch.</summary>
/// <param name="Epoch">The leader's epoch.</param>
/// <param name="StartOffset">The first offset of the epoch.</param>
public readonly record struct EpochStart(LeaderEpoch Epoch, Offset StartOffset);

/// <summary>
/// Maps leader epochs to their start offsets (KIP-101). Both strictly increase. Supports one writer; concurrent readers use
/// <see cref="Entries"/>, which is copy-on-write.
/// </summary>
public sealed class LeaderEpochHistory
{
    private volatile EpochStart[] _entries = [];

    /// <summary>The epochs, oldest first.</summary>
    public IReadOnlyList<EpochStart> Entries => _entries;

    /// <summary>The entries as an array, which is never modified in place.</summary>
    internal EpochStart[] Snapshot => _entries;

    /// <summary>The newest epoch, or <see cref="LeaderEpoch.Unknown"/>.</summary>
    public LeaderEpoch Latest => _entries.Length == 0 ? LeaderEpoch.Unknown : _entries[^1].Epoch;

    /// <summary>
    /// Records that a batch of <paramref name="epoch"/> starts at <paramref name="offset"/>. Repeating an epoch has no effect.
    /// </summary>
    public void Append(LeaderEpoch epoch, Offset offset)
    {
        if (epoch <= Latest)
        {
            return;
        }
        Invariant.Holds(_entries.Length == 0 || offset >= _entries[^1].StartOffset);
        // An epoch that wrote nothing leaves no entry.
        EpochStart[] kept = _entries.Length > 0 && _entries[^1].StartOffset == offset ? _entries[..^1] : _entries;
        _entries = [.. kept, new EpochStart(epoch, offset)];
    }

    /// <summary>
    /// Records the next batch found during recovery. The CRC does not cover the epoch, but epochs never decrease, so a decrease indicates
    /// corruption. Returns the base offset of the corrupt batch, or null if the epoch is consistent.
    /// </summary>
    /// <param name="epoch">The epoch in the batch header.</param>
    /// <param name="offset">Its base offset.</param>
    /// <param name="previous">The base offset of the previous batch; <see cref="Offset.None"/> if unknown.</param>
    public Offset? Recover(LeaderEpoch epoch, Offset offset, Offset previous)
    {
        if (epoch >= Latest)
        {
            Append(epoch, offset);
            return null;
        }
        bool standsAlone =
            _entries.Length > 0
            && _entries[^1].StartOffset == previous
            && epoch > LeaderEpoch.Unknown
            && (_entries.Length == 1 || epoch >= _entries[^2].Epoch);
        if (!standsAlone)
        {
            return offset;
        }
        // Only the previous batch has the newer epoch, so it is the corrupt one.
        _entries = _entries[..^1];
        Append(epoch, previous);
        return previous;
    }

    /// <summary>Removes the epochs that start at or after the truncation point <paramref name="end"/>.</summary>
    public void TruncateTo(Offset end) => _entries = [.. _entries.Where(entry => entry.StartOffset < end)];

    /// <summary>Removes the epochs entirely below <paramref name="start"/> and makes the epoch that contains it start there.</summary>
    public void ForgetBelow(Offset start)
    {
        int holding = Array.FindLastIndex(_entries, entry => entry.StartOffset <= start);
        if (holding >= 0)
        {
            _entries = [new EpochStart(_entries[holding].Epoch, start), .. _entries[(holding + 1)..]];
        }
    }

    /// <summary>
    /// The epoch that wrote <paramref name="offset"/>, or <see cref="LeaderEpoch.Unknown"/>. Safe to call concurrently with the writer.
    /// </summary>
    public LeaderEpoch EpochOf(Offset offset)
    {
        EpochStart[] entries = _entries;
        for (int i = entries.Length - 1; i >= 0; i--)
        {
            if (entries[i].StartOffset <= offset)
            {
                return entries[i].Epoch;
            }
        }
        return LeaderEpoch.Unknown;
    }

    /// <summary>
    /// Returns false if the batch at <paramref name="offset"/> cannot belong to <paramref name="epoch"/>. This detects a corrupt epoch
    /// field, which the CRC does not cover. Safe to call concurrently with the writer.
    /// </summary>
    public bool Allows(LeaderEpoch epoch, Offset offset) =>
        EpochOf(offset) is var known && (known == epoch || (known == LeaderEpoch.Unknown && epoch > known));

    /// <summary>
    /// Implements Kafka's OffsetForLeaderEpoch: returns the end of <paramref name="epoch"/> or of the latest earlier epoch. Returns an
    /// unknown epoch and <see cref="Offset.None"/> if it is newer than all known epochs. Safe to call concurrently with the writer.
    /// </summary>
    /// <param name="epoch">The epoch asked for.</param>
    /// <param name="logEnd">The log's end offset, read before this is called: the end of the newest epoch.</param>
    /// <param name="serving">The leader's epoch, which may have written nothing yet, or <see cref="LeaderEpoch.Unknown"/>.</param>
    public EpochStart EndOf(LeaderEpoch epoch, Offset logEnd, LeaderEpoch serving)
    {
        EpochStart[] entries = _entries;
        LeaderEpoch latest = entries.Length == 0 ? LeaderEpoch.Unknown : entries[^1].Epoch;
        if (serving > latest)
        {
            entries = [.. entries, new EpochStart(serving, logEnd)];
            latest = serving;
        }
        if (epoch > latest || epoch == LeaderEpoch.Unknown)
        {
            return new EpochStart(LeaderEpoch.Unknown, Offset.None);
        }
        int next = Array.FindIndex(entries, entry => entry.Epoch > epoch);
        Offset end = next < 0 ? logEnd : entries[next].StartOffset;
        return next == 0 ? new EpochStart(epoch, end) : new EpochStart(entries[(next < 0 ? entries.Length : next) - 1].Epoch, end);
    }

    /// <summary>Replaces everything.</summary>
    internal void Restore(IEnumerable<EpochStart> entries) => _entries = [.. entries];
}
