using StreamCoord.Grains.Leadership;
using StreamCoord.Replication;

namespace StreamCoord.Grains.Recovery;

/// <summary>
/// Compares the reported logs. If silos ran on an older copy while another was down, each side has committed records that the other lacks,
/// and the newest row says nothing about which to keep. One side is then kept in every partition, so that offsets, transactions and znodes
/// fit the records. Pure; not thread-safe.
/// </summary>
internal sealed class Histories
{
    /// <summary>
    /// Silos that continue without a voter skip this many epochs. Otherwise both sides could write different records in the same epoch,
    /// and no comparison of their logs would show it.
    /// </summary>
    public const int SkippedEpochs = 100;

    private readonly ILookup<(Guid, int), Copy> _copies;
    private readonly ReplicaId[] _replicas;
    private readonly NodeId? _kept;

    // The nodes whose history contradicts that of the kept node.
    private readonly SortedSet<int> _others;

    private (long Kept, long GivenUp) _records;

    /// <param name="reports">The surviving nodes' reports.</param>
    /// <param name="kept">The node whose history is kept, if the operator has chosen one.</param>
    public Histories(IReadOnlyList<RecoveryReport> reports, NodeId? kept)
    {
        _kept = kept;
        // A version that lists no epochs leaves nothing to compare.
        RecoveryReport[] comparable = reports.All(report => report.Logs.All(log => log.Epochs is not null)) ? [.. reports] : [];
        _replicas = [.. comparable.Select(report => report.Replica)];
        _copies = comparable
            .SelectMany(report => report.Logs.Select(log => new Copy(report.Replica, log, report.HasDiverged)))
            .ToLookup(copy => (copy.Log.TopicId, copy.Log.Partition));
        _others =
        [
            .. from copies in _copies
            from own in copies
            where own.Replica.Node == kept
            from other in copies
            where own.Contradicts(other)
            select other.Replica.Node.Value,
        ];
    }

    /// <summary>The number of rows that did not fit the logs.</summary>
    public int ChosenCount { get; private set; }

    /// <summary>
    /// Returns the replica that must lead, or null if the row fits the logs. The epoch is unclean, so that the others save what they
    /// truncate. Call it once per row.
    /// </summary>
    public (ReplicaId Replica, LeaderEpoch Epoch)? Choose(LeadershipRow row)
    {
        Copy[] copies = [.. _replicas.Where(row.Keeps).Select(replica => FindCopy(replica, row)).Where(copy => !WasGivenUp(copy, row))];
        if (FindBest([.. copies.Where(copy => MayBeKept(copy, row))]) is not { } best)
        {
            return null;
        }
        // Skipped epochs show another history even if it was too short for a high watermark to be stored.
        Copy[] rivals = [.. copies.Where(copy => IsOther(copy) || copy.IsEpochsApart(best))];
        long givenUp = rivals.Select(copy => copy.Log.EndOffset - copy.FindSharedEnd(best)).DefaultIfEmpty().Max();
        long[] inSyncEnds =
        [
            .. copies.Where(copy => row.InSync.Contains(copy.Replica)).Select(best.FindSharedEnd).DefaultIfEmpty().Order(),
        ];
        // Where a majority commits, the next leader's comparison makes up for the shortest logs.
        long inSyncEnd = inSyncEnds[_others.Count > 0 ? 0 : Math.Min(row.InSync.LaggingMax, inSyncEnds.Length - 1)];
        if (givenUp == 0 && inSyncEnd >= (_others.Count > 0 ? best.Log.EndOffset : best.Log.Committed))
        {
            return null;
        }
        long sharedEnd = rivals.Select(best.FindSharedEnd).DefaultIfEmpty(inSyncEnd).Max();
        (ChosenCount, _records) = (ChosenCount + 1, (_records.Kept + best.Log.EndOffset - sharedEnd, _records.GivenUp + givenUp));
        int newestEpoch = Math.Max(row.LeaderEpoch.Value, copies.Max(copy => copy.Log.LastEpoch));
        return (best.Replica, UncleanEpochs.After(new LeaderEpoch(newestEpoch)));
    }

    /// <summary>Says what the choices keep and give up. Empty if every row fitted.</summary>
    public string Describe()
    {
        string choice =
            _others.Count > 0
                ? $" The silos had two histories, which differ in {ChosenCount} partitions. "
                    + $"That of node {_kept} is kept, with {_records.Kept} records that the other lacks. "
                    + $"That of node {string.Join(" and ", _others)} is given up, with {_records.GivenUp} records of its own."
                : $" In {ChosenCount} partitions, the logs contradicted each other or the in-sync replicas. "
                    + $"The log with the most committed records is kept, and {_records.GivenUp} other records are given up.";
        return ChosenCount == 0 ? ""
            : _records.GivenUp == 0 ? choice
            : $"{choice} The nodes that have those save them in the folder 'discarded' of their data directories.";
    }

    // The newest log among those that have all committed records.
    private static Copy? FindBest(Copy[] copies) =>
        copies.MaxBy(copy => copy.Log.Committed) is { } surest
            ? copies
                .Where(copy => copy.FindSharedEnd(surest) >= surest.Log.Committed)
                .MaxBy(copy => (copy.Log.LastEpoch, copy.Log.EndOffset))
            : null;

    // A partition that was never written has no log.
    private Copy FindCopy(ReplicaId replica, LeadershipRow row) =>
        _copies[(row.TopicId.Value, row.Partition)].FirstOrDefault(copy => copy.Replica == replica)
        ?? new Copy(
            replica,
            new RecoveryReport.Log(row.TopicId.Value, row.Partition, LeaderEpoch.Unknown.Value, EndOffset: 0) { Epochs = [] }
        );

    // A node that took part in neither history may be far behind both.
    private bool MayBeKept(Copy copy, LeadershipRow row) =>
        _others.Count == 0 || copy.Replica.Node == _kept || (!IsOther(copy) && row.InSync.Contains(copy.Replica));

    private bool IsOther(Copy copy) => _others.Contains(copy.Replica.Node.Value);

    // An operator has accepted its loss before.
    private bool WasGivenUp(Copy copy, LeadershipRow row) =>
        _others.Count == 0 && !row.InSync.MayLead(copy.Replica) && UncleanEpochs.IsBetween(new(copy.Log.LastEpoch), row.LeaderEpoch);

    private sealed record Copy(ReplicaId Replica, RecoveryReport.Log Log, bool HasDiverged = false)
    {
        private IReadOnlyList<RecoveryReport.Epoch> Epochs => Log.Epochs!;

        private long Start => Epochs is [var first, ..] ? first.Start : Log.EndOffset;

        /// <summary>True if the two are from different histories, and no unclean election has chosen between them.</summary>
        public bool Contradicts(Copy other) =>
            (
                FindSharedEnd(other) < Math.Min(Log.Committed, other.Log.Committed)
                || (HasDiverged != other.HasDiverged && IsEpochsApart(other))
            )
            && Log.LastEpoch / UncleanEpochs.Step == other.Log.LastEpoch / UncleanEpochs.Step;

        /// <summary>True if only one of the two has skipped epochs. The other may have used a few meanwhile.</summary>
        public bool IsEpochsApart(Copy other) => Math.Abs(Log.LastEpoch - other.Log.LastEpoch) >= SkippedEpochs / 2;

        /// <summary>An epoch has one leader, so two logs are the same up to the end of the last epoch that both have.</summary>
        public long FindSharedEnd(Copy other) =>
            Epochs.LastOrDefault(epoch => other.Epochs.Any(theirs => theirs.Number == epoch.Number)) is { } last
                ? Math.Min(EndOf(last), other.EndOf(last))
                // The records before the later start were deleted, so they were committed and count as the same.
                : Math.Min(Math.Max(Start, other.Start), Math.Min(Log.EndOffset, other.Log.EndOffset));

        private long EndOf(RecoveryReport.Epoch epoch) => Epochs.FirstOrDefault(next => next.Number > epoch.Number)?.Start ?? Log.EndOffset;
    }
}
