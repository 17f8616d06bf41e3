using StreamCoord.Log;
using StreamCoord.Records;

namespace StreamCoord.Simulator.Checks;

/// <summary>
/// Knows what is true of one partition, which no silo does, and checks its replicas and its clients' results against that.
/// </summary>
internal sealed class PartitionCheck(Cluster cluster, string name, LeadershipRow row)
{
    // The batches that were acknowledged or read, by their first offset.
    private readonly Dictionary<Offset, (Offset Next, LeaderEpoch Epoch, uint Crc)> _batches = [];

    // The changes of the row's current version that were sent, and may still arrive.
    private readonly List<InSyncChange> _proposals = [];
    private readonly Dictionary<LeaderEpoch, LeaderReplica> _terms = [];

    // The highest high watermark of any leader, and the epoch of the record before it.
    private CommitMark _committed = CommitMark.None;
    private LeaderEpoch _newestTerm = LeaderEpoch.Unknown;

    public TopicId TopicId => Row.TopicId;

    public int Partition => Row.Partition;

    /// <summary>The row as the store has committed it.</summary>
    public LeadershipRow Row { get; private set; } = row;

    public Offset CommittedEnd => _committed.Offset;

    /// <summary>Clients have deleted the records below this offset, or the tier has them.</summary>
    public Offset DispensableTo { get; set; } = Offset.Zero;

    /// <summary>Clients have asked to delete the records below this offset.</summary>
    public Offset DeletedTo { get; set; } = Offset.Zero;

    /// <summary>If set, a check has yet to read the records from this offset on, so they must not be deleted or compacted.</summary>
    public Offset? NeededFrom { get; set; }

    /// <summary>Compaction may have changed or removed the batches below this offset.</summary>
    public Offset CompactedTo { get; set; } = Offset.Zero;

    /// <summary>Says whether a batch may be committed at its offset.</summary>
    public Func<BatchHeader, bool> IsExpected { get; set; } = _ => true;

    /// <summary>The nodes whose disks may have lost committed records since they were last complete.</summary>
    public HashSet<NodeId> Damaged { get; } = [];

    /// <summary>When the last append was acknowledged.</summary>
    public double AcknowledgedMs { get; private set; }

    public int AcknowledgedCount { get; private set; }

    public int ReadCount { get; private set; }

    public int IdleReadCount { get; private set; }

    public int TermCount => _terms.Count;

    public int MoveCount { get; private set; }

    public int EligibleElectionCount { get; private set; }

    public int WithdrawalCount { get; private set; }

    /// <summary>How often the high watermark passed a replica that was in sync.</summary>
    public int MajorityCommitCount { get; private set; }

    public int PassCount { get; private set; }

    private bool Flushes => TopicId == TreePartition.TopicId || cluster.Setup.Flushes;

    public override string ToString() => name;

    public PartitionReplica? ReplicaOn(Machine machine) => machine.Silo?.Replicas.TryFind(TopicId, Partition);

    /// <summary>The row and each replica, for a failure's message.</summary>
    public string Describe() =>
        $"{Describe(Row)}; committed to {CommittedEnd}; "
        + string.Join(
            "; ",
            cluster.Machines.Select(machine =>
                ReplicaOn(machine) is { } replica
                    ? $"{machine} {(replica.IsLeading ? "leads" : "follows")} {replica.Row.LeaderEpoch} "
                        + $"with {replica.Log.LocalStartOffset}..{replica.Log.EndOffset}"
                        + $"{(replica.IsVerified ? "" : ", unverified")}"
                        + $"{(replica.Log.Health.DamagedFrom is { } from ? $", damaged at {from}" : "")}"
                    : $"{machine} has none"
            )
        );

    public void TableHas(LeadershipRow next)
    {
        if (next.InSync.Version == Row.InSync.Version)
        {
            return;
        }
        Require(next.InSync.Version > Row.InSync.Version && next.LeaderEpoch >= Row.LeaderEpoch, "The store has lost a change of the row.");
        cluster.World.Note($"{this}: {Describe(next)}");
        bool isLeaderInSync = next.InSync.Members.Any(member => member.Node == next.LeaderNode);
        MoveCount += Row.Assignment.IsMoving && !next.Assignment.IsMoving ? 1 : 0;
        EligibleElectionCount +=
            next.LeaderEpoch > Row.LeaderEpoch && Row.InSync.Eligible.Any(each => each.Node == next.LeaderNode) ? 1 : 0;
        WithdrawalCount += !isLeaderInSync && Row.InSync.Members.Any(member => member.Node == next.LeaderNode) ? 1 : 0;
        PassCount += next.LeaderNode != Row.LeaderNode && Row.LeaderEpoch > _newestTerm && Row.InSync.LaggingMax > 0 ? 1 : 0;
        Row = next;
        _proposals.RemoveAll(change => change.Version < next.InSync.Version);
    }

    public void Proposed(InSyncChange change) => _proposals.Add(change);

    /// <summary>True if the other nodes have every committed record and can elect a leader, whichever pending change arrives.</summary>
    public bool CanDoWithout(NodeId node) =>
        _proposals
            .Select(change => change.Result)
            .Append(Row.InSync)
            .All(set =>
                set.Candidates.Count(other => other.Node != node && cluster.MachineOf(other.Node).Replica == other) > set.LaggingMax
            );

    /// <summary>True if every other candidate has all that a machine can have acknowledged, as it does under Kafka's rule.</summary>
    public bool IsCoveredByAll(Machine machine) =>
        (Row.InSync.LaggingMax == 0 && _proposals.All(change => change.LaggingMax == 0))
        || (
            ReplicaOn(machine)?.Log is { Files.KnownSizeBytes: not null } own
            && Row.InSync.Candidates.All(other =>
                ReplicaOn(cluster.MachineOf(other.Node))?.Log is { Files.KnownSizeBytes: not null } log
                && log.FlushedOffset >= own.EndOffset
                && log.EpochBefore(own.EndOffset) == own.EpochBefore(own.EndOffset)
            )
        );

    public bool IsVerifiedOn(Machine machine) => !Row.InSync.MayLead(machine.Replica) || ReplicaOn(machine)?.IsVerified == true;

    /// <summary>True if a log that ended in this way has records that a later leader has replaced, or may still replace.</summary>
    public bool MayBeAbandoned(CommitMark end) =>
        end.Offset > Offset.Zero && !_batches.Values.Any(batch => (batch.Next, batch.Epoch) == (end.Offset, end.Epoch));

    public void Acknowledged(ReadOnlySpan<byte> batches)
    {
        (AcknowledgedMs, AcknowledgedCount) = (cluster.World.NowMs, AcknowledgedCount + 1);
        Commit(batches, "An acknowledged");
    }

    /// <summary>Checks that a leader that serves a read has nothing to hide.</summary>
    public void Serves(PartitionReplica leader)
    {
        (ReadCount, IdleReadCount) = (ReadCount + 1, IdleReadCount + (leader.IsIdle ? 1 : 0));
        CheckLease(leader);
    }

    public void Read(SimulatedSilo silo, ReadOnlySpan<byte> batches) =>
        Commit(silo.Process.IsAlive ? batches : [], $"Node {silo.Replica} serves a");

    /// <summary>Checks the invariants that hold between any two events.</summary>
    public void CheckReplicas()
    {
        for (int i = 0; i < cluster.Machines.Count; i++)
        {
            if (ReplicaOn(cluster.Machines[i]) is { IsLeading: true } leader)
            {
                CheckLeader(leader, leader.Decide(static (term, _) => term!));
            }
        }
        int lacking = 0;
        for (int i = 0; i < cluster.Machines.Count; i++)
        {
            if (ReplicaOn(cluster.Machines[i]) is { IsRemoved: false, Log.Files.KnownSizeBytes: not null } replica)
            {
                lacking += IsLacking(cluster.Machines[i], replica) ? 1 : 0;
            }
        }
        if (lacking > Row.InSync.LaggingMax)
        {
            Require(false, $"{lacking} replicas may lead, but lack committed records.");
        }
    }

    /// <summary>Reads every replica's files, and checks that they have each batch that was acknowledged or read.</summary>
    public async Task CheckFilesAsync()
    {
        // Writes that were in flight may have been committed since the replicas agreed, and need not be on all of them yet.
        Machine[] machines = [.. cluster.Machines.Where(machine => Row.Keeps(machine.Replica))];
        Offset end = machines.Min(machine => ReplicaOn(machine)!.Log.HighWatermark);
        foreach (Machine machine in machines)
        {
            PartitionLog log = ReplicaOn(machine)!.Log;
            HashSet<Offset> found = [];
            for (Offset from = log.LocalStartOffset; from < end && cluster.World.Failure is null; )
            {
                var read = await log.Reads.ReadForReplicaAsync(from, maxBytes: 1024 * 1024);
                using RecordData data = read.Data;
                if (from < log.LocalStartOffset)
                {
                    // The replica has just dropped segments that are in the tier.
                    from = log.LocalStartOffset;
                    continue;
                }
                Require(read.Batches.Count > 0, $"The log of {machine} cannot be read at offset {from}: {read.Error} {read.Damage}");
                Commit(data.Bytes.Span, $"The log of {machine} has a", end);
                found.UnionWith(read.Batches.Select(batch => batch.BaseOffset));
                from = read.Batches.Count > 0 ? read.Batches[^1].NextOffset : from;
            }
            Require(
                _batches.All(batch =>
                    batch.Value.Next <= Offset.Max(log.LocalStartOffset, CompactedTo) || batch.Key >= end || found.Contains(batch.Key)
                ),
                $"The log of {machine} lacks a batch."
            );
        }
    }

    /// <summary>Checks that a consumer gets each batch that was acknowledged or read, unless it was deleted.</summary>
    public async Task CheckReadableAsync(Func<Offset, Task<FetchReply>> fetch)
    {
        const int FailuresMax = 50;
        (Offset from, Offset end, HashSet<Offset> found) = (DeletedTo, CommittedEnd, []);
        for (int failures = 0; from < end && cluster.World.Failure is null; )
        {
            FetchReply reply = await fetch(from);
            using RecordData data = reply.Data;
            Require(!data.Bytes.IsEmpty || ++failures < FailuresMax, $"Offset {from} cannot be read: {reply.Error} {reply.Message}");
            for (
                var batches = new BatchSequence(data.Bytes.Span);
                batches.MoveNext(out BatchHeader header, out _);
                from = header.NextOffset
            )
            {
                found.Add(header.BaseOffset);
            }
            await (data.Bytes.IsEmpty ? cluster.World.DelayAsync(200) : Task.CompletedTask);
        }
        Require(
            _batches.All(batch => batch.Value.Next <= DeletedTo || batch.Key >= end || found.Contains(batch.Key)),
            "A consumer misses a batch."
        );
    }

    public void Require(bool condition, string failure)
    {
        if (!condition)
        {
            cluster.World.Fail($"{this}: {failure} It has {Describe()}");
        }
    }

    private static string Describe(LeadershipRow row) =>
        $"epoch {row.LeaderEpoch}, leader {row.LeaderNode}, in sync [{string.Join(',', row.InSync.Members)}], "
        + (row.InSync.LaggingMax > 0 ? $"{row.InSync.LaggingMax} may lag, " : "")
        + $"eligible [{string.Join(',', row.InSync.Eligible)}], replicas [{string.Join(',', row.Replicas)}]"
        + (row.Assignment.IsMoving ? $", moving to [{string.Join(',', row.Assignment.Target)}]" : "");

    private void CheckLeader(PartitionReplica leader, LeaderReplica term)
    {
        if (_terms.TryAdd(term.Epoch, term))
        {
            _newestTerm = LeaderEpoch.Max(_newestTerm, term.Epoch);
            // A leader that learned of its epoch too late can commit nothing.
            if (term.Epoch == Row.LeaderEpoch && leader.Log.Health.DamagedFrom is null)
            {
                Require(
                    HasCommitted(leader.Log, leader.Log.EndOffset),
                    $"Node {term.Self} begins epoch {term.Epoch} without all committed records."
                );
            }
        }
        if (_terms[term.Epoch] != term)
        {
            Require(false, $"Epoch {term.Epoch} has two terms.");
        }
        if (term.HighWatermark > CommittedEnd)
        {
            MajorityCommitCount += term.InSyncPeers.Any(peer => peer.AcknowledgedOffset < term.HighWatermark) ? 1 : 0;
            _committed = new CommitMark(term.HighWatermark, leader.Log.EpochBefore(term.HighWatermark));
        }
        if (term.HighWatermark != Offset.None && leader.Admission.CheckRead() is null)
        {
            CheckLease(leader);
        }
    }

    private void CheckLease(PartitionReplica leader)
    {
        LeaderReplica term = leader.Decide(static (term, _) => term!);
        if (term.Epoch < _newestTerm || term.HighWatermark < CommittedEnd)
        {
            Require(false, $"Node {term.Self} serves reads in epoch {term.Epoch} up to offset {term.HighWatermark}, which is out of date.");
        }
        int takingOver = 0;
        for (int i = 0; i < term.InSync.Members.Count; i++)
        {
            ReplicaId member = term.InSync.Members[i];
            Machine machine = cluster.MachineOf(member.Node);
            if (
                machine.Replica == member
                && ReplicaOn(machine)?.Decide(static (_, follower) => follower?.IsTakingOver) == true
                && ++takingOver > term.InSync.LaggingMax
            )
            {
                Require(false, $"Node {term.Self} holds its lease while {machine} takes over.");
            }
        }
    }

    // Checks a replica, and returns true if it may lead although it lacks committed records.
    private bool IsLacking(Machine machine, PartitionReplica replica)
    {
        PartitionLog log = replica.Log;
        if (
            log.HighWatermark > Offset.Max(CommittedEnd, log.LocalStartOffset)
            || log.LocalStartOffset > DispensableTo
            || replica.Leadership.IsContesting
        )
        {
            Require(false, $"The log of {machine} has the range {log.LocalStartOffset} to {log.HighWatermark}, or contests its leader.");
        }
        if (!Row.InSync.MayLead(machine.Replica))
        {
            return false;
        }
        // A damaged disk is allowed to lack records only for as long as its replica knows that it might.
        return Damaged.Contains(machine.Node)
            ? replica.IsVerified && log.Health.DamagedFrom is null && !HasCommitted(log, log.EndOffset)
            : !HasCommitted(log, Flushes ? log.FlushedOffset : log.EndOffset);
    }

    private bool HasCommitted(PartitionLog log, Offset end) =>
        end >= CommittedEnd
        && (
            log.EpochBefore(CommittedEnd) is var epoch
            && (epoch == _committed.Epoch || epoch == LeaderEpoch.Unknown || _committed.Epoch == LeaderEpoch.Unknown)
        );

    private void Commit(ReadOnlySpan<byte> bytes, string source, Offset? end = null)
    {
        var batches = new BatchSequence(bytes);
        while (batches.MoveNext(out BatchHeader header, out _) && !(header.BaseOffset >= end))
        {
            (Offset, LeaderEpoch, uint) batch = (header.NextOffset, header.LeaderEpoch, header.Crc);
            if (
                header.BaseOffset >= CompactedTo
                && (_batches.TryAdd(header.BaseOffset, batch) ? !IsExpected(header) : _batches[header.BaseOffset] != batch)
            )
            {
                Require(false, $"{source} batch at offset {header.BaseOffset} that differs from the one that was committed there.");
            }
        }
    }
}
