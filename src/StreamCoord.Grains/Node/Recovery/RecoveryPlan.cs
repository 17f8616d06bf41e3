using System.Globalization;
using StreamCoord.Grains.Leadership;
using StreamCoord.Replication;

namespace StreamCoord.Grains.Recovery;

/// <summary>The leadership table reconstructed from the silos' data directories. Immutable.</summary>
/// <param name="Missing">The nodes that still have to report. If there are any, the rest of the plan is empty.</param>
/// <param name="Rows">The rows of the partitions that have survived.</param>
/// <param name="Elected">The number of partitions given to the replica with the newest log because an in-sync replica was lost.</param>
/// <param name="Lost">The partitions with no replica on a surviving node.</param>
internal sealed record RecoveryPlan(
    IReadOnlyList<NodeId> Missing,
    IReadOnlyList<LeadershipRow> Rows,
    int Elected,
    IReadOnlyList<(TopicId TopicId, int Partition)> Lost
)
{
    /// <summary>The number of partitions whose logs conflict with the leadership table, and how their records are handled.</summary>
    public (int Count, string Text) Contradicted { get; init; } = (0, "");

    /// <summary>The rows with which the lost partitions start again, empty.</summary>
    public IReadOnlyList<LeadershipRow> Emptied { get; init; } = [];

    /// <summary>
    /// The whole table. It must not omit a lost partition: the number of a topic's rows decides which partition has a key, such as the
    /// offsets of a group.
    /// </summary>
    public IEnumerable<LeadershipRow> Table => Rows.Concat(Emptied);

    /// <summary>Computes the plan. Pure.</summary>
    /// <param name="reports">The reports received so far, one per node.</param>
    /// <param name="without">The nodes whose data directories are permanently lost.</param>
    /// <param name="survived">
    /// A voter's copy of the table. It has the changes of the last seconds, which a follower has not stored yet. Its last changes may be
    /// uncommitted, so a reported row of the same version takes precedence.
    /// </param>
    /// <param name="kept">The node whose history is kept if there are two.</param>
    /// <remarks>
    /// Only an in-sync or eligible replica changes a partition's row, and it stores the new row before acting on it. So the newest reported
    /// row is current once all its in-sync and eligible replicas have reported. If one of them is lost, newer rows may have existed, and
    /// the replica with the newest log becomes the leader. That log has every record acknowledged by more replicas than were lost.
    /// </remarks>
    public static RecoveryPlan Decide(
        IReadOnlyList<RecoveryReport> reports,
        IReadOnlySet<NodeId> without,
        IReadOnlyList<LeadershipRow>? survived = null,
        NodeId? kept = null
    )
    {
        survived ??= [];
        HashSet<TopicId> existing = [.. survived.Select(row => row.TopicId)];
        Dictionary<ReplicaId, Known> known = reports
            .Where(report => !without.Contains(new NodeId(report.NodeId)))
            .ToDictionary(report => report.Replica, Known.Of);
        var missing = new SortedSet<int>();
        List<LeadershipRow> rows = [];
        List<LeadershipRow> lost = [];
        int elected = 0;
        var histories = new Histories([.. reports.Where(report => known.ContainsKey(report.Replica))], kept);
        foreach (
            LeadershipRow row in known
                .Values.SelectMany(each => each.Rows.Values)
                .Concat(survived)
                .GroupBy(row => (row.TopicId, row.Partition))
                .Select(group => group.MaxBy(row => row.InSync.Version)!)
        )
        {
            ReplicaId[] mayLead = [.. row.InSync.Members, .. row.InSync.Eligible];
            bool isExact = !mayLead.Any(replica => without.Contains(replica.Node));
            NodeId[] needed =
            [
                .. mayLead
                    .Select(replica => replica.Node)
                    .Union(isExact ? [] : row.Replicas)
                    .Where(node => !without.Contains(node) && known.Keys.All(replica => replica.Node != node)),
            ];
            if (needed.Length > 0)
            {
                missing.UnionWith(needed.Select(node => node.Value));
            }
            else if (
                !existing.Contains(row.TopicId) && mayLead.Any(replica => known.TryGetValue(replica, out Known? one) && one.HasDeleted(row))
            )
            {
                // The topic was deleted while the node that reported this row was offline.
            }
            else if (isExact && mayLead.All(known.ContainsKey) && histories.Choose(row) is var (keeper, epoch))
            {
                rows.Add(row with { LeaderEpoch = epoch, InSync = new InSyncSet([keeper], row.InSync.Version + 1) });
            }
            else if (isExact && mayLead.All(known.ContainsKey))
            {
                rows.Add(row with { InSync = row.InSync with { Version = row.InSync.Version + 1 } });
            }
            else if (FindNewestLog(row, known) is { } newest)
            {
                rows.Add(Elect(row, newest));
                elected++;
            }
            else
            {
                lost.Add(row);
            }
        }
        return missing.Count > 0
            ? new RecoveryPlan([.. missing.Select(node => new NodeId(node))], [], 0, [])
            : new RecoveryPlan([], rows, elected, [.. lost.Select(row => (row.TopicId, row.Partition))])
            {
                Emptied = known.Count == 0 ? [] : [.. lost.Select(row => StartEmpty(row, known.Keys))],
                Contradicted = (histories.ChosenCount, histories.Describe()),
            };
    }

    public string Describe()
    {
        string lost =
            Lost.Count == 0
                ? ""
                : string.Create(
                    CultureInfo.InvariantCulture,
                    $" {Lost.Count} start empty, because no remaining node has a log of them: "
                        + $"{string.Join(", ", Lost.Take(20).Select(partition => $"{partition.TopicId}/{partition.Partition}"))}"
                        + $"{(Lost.Count > 20 ? " and others" : "")}."
                );
        return string.Create(
            CultureInfo.InvariantCulture,
            $"{Rows.Count} partitions: {Rows.Count - Elected - Contradicted.Count} unchanged, "
                + $"{Elected} led by the replica with the newest log, because an in-sync replica was lost.{lost}{Contradicted.Text}"
        );
    }

    // The operator has accepted the loss, so a lost node that returns after all must truncate its log.
    private static LeadershipRow Elect(LeadershipRow row, ReplicaId leader) =>
        row with
        {
            LeaderEpoch = UncleanEpochs.After(row.LeaderEpoch),
            InSync = new InSyncSet([leader], row.InSync.Version + 1),
        };

    // The lost nodes stay assigned, because a replica saves the records that it truncates, but not a log that it is relieved of.
    private static LeadershipRow StartEmpty(LeadershipRow row, IEnumerable<ReplicaId> survivors)
    {
        ReplicaId leader = survivors.OrderByDescending(row.Keeps).ThenBy(replica => replica.Node.Value).First();
        Assignment assignment = row.Replicas.Contains(leader.Node) ? row.Assignment : Assignment.Of([leader.Node, .. row.Replicas]);
        return Elect(row, leader) with { Assignment = assignment };
    }

    private static ReplicaId? FindNewestLog(LeadershipRow row, Dictionary<ReplicaId, Known> known)
    {
        ReplicaId[] candidates =
        [
            .. known
                .Where(pair => row.Keeps(pair.Key) && pair.Value.Logs.ContainsKey((row.TopicId, row.Partition)))
                .Select(pair => pair.Key),
        ];
        // A partition that was never written has no log, even on an in-sync replica.
        return candidates.Length == 0
            ? known.Keys.Where(row.InSync.MayLead).Cast<ReplicaId?>().FirstOrDefault()
            : candidates.MaxBy(replica =>
            {
                RecoveryReport.Log log = known[replica].Logs[(row.TopicId, row.Partition)];
                return (log.LastEpoch, log.EndOffset);
            });
    }

    private sealed record Known(Dictionary<(TopicId, int), LeadershipRow> Rows, Dictionary<(TopicId, int), RecoveryReport.Log> Logs)
    {
        private HashSet<TopicId> Topics { get; } = [.. Rows.Values.Select(row => row.TopicId)];

        public static Known Of(RecoveryReport report) =>
            new(
                report.Rows.Select(row => row.ToRow()).ToDictionary(row => (row.TopicId, row.Partition)),
                report.Logs.ToDictionary(log => (new TopicId(log.TopicId), log.Partition))
            );

        // A node that has other rows of the topic has only not stored this one yet.
        public bool HasDeleted(LeadershipRow row) => !Topics.Contains(row.TopicId) && !Logs.ContainsKey((row.TopicId, row.Partition));
    }
}
