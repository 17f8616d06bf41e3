using System.Collections.Immutable;
using System.Globalization;
using System.Runtime.CompilerServices;
using StreamCoord.Grains.Leadership;
using StreamCoord.Quorum.State;
using StreamCoord.Replication;

namespace StreamCoord.Grains.QuorumStore;

/// <summary>The format of leadership rows in the quorum: a table for each topic, and a row for each partition.</summary>
internal static class LeadershipRows
{
    private const string Prefix = "leadership/";

    // Every silo reads all rows after any of them has changed.
    private static readonly ConditionalWeakTable<Row, LeadershipRow> Parsed = [];

    // The newest revision in each topic's rows, which are immutable.
    private static readonly ConditionalWeakTable<ImmutableDictionary<string, Row>, StrongBox<long>> Revisions = [];

    /// <summary>The number of rows and their newest revision. A write raises the revision, and a deletion lowers the number.</summary>
    public static string FingerprintOf(StoreState state)
    {
        (long count, long revision) = (0, 0);
        foreach ((string table, ImmutableDictionary<string, Row> rows) in state.Tables)
        {
            if (table.StartsWith(Prefix, StringComparison.Ordinal))
            {
                count += rows.Count;
                revision = Math.Max(revision, Revisions.GetOrAdd(rows, all => new(all.Values.Max(row => row.Revision))).Value);
            }
        }
        return $"{count} {revision}";
    }

    public static IEnumerable<LeadershipRow> All(StoreState state) =>
        state
            .Tables.Keys.Where(table => table.StartsWith(Prefix, StringComparison.Ordinal))
            .SelectMany(table => Of(state, new TopicId(Guid.ParseExact(table.AsSpan(Prefix.Length), "n"))));

    public static IEnumerable<LeadershipRow> Of(StoreState state, TopicId topicId) =>
        state.RowsOf(Prefix + topicId).Select(pair => Parse(topicId, Number<int>(pair.Key), pair.Value));

    public static LeadershipRow? Find(StoreState state, TopicId topicId, int partition) =>
        state.Find(Prefix + topicId, $"{partition}") is { } row ? Parse(topicId, partition, row) : null;

    public static Write Delete(LeadershipRow row) => new(Prefix + row.TopicId, $"{row.Partition}", null);

    public static Write Put(LeadershipRow row) =>
        Delete(row) with
        {
            Value = string.Join(
                ';',
                string.Create(CultureInfo.InvariantCulture, $"{row.InSync.Version};{row.LeaderEpoch.Value};{row.LeaderNode}"),
                NodeList.Format(row.Replicas),
                NodeList.Format(row.Assignment.Adding),
                NodeList.Format(row.Assignment.Removing),
                ReplicaList.FormatInSync(row.InSync),
                ReplicaList.Format(row.InSync.Eligible)
            ),
        };

    private static LeadershipRow Parse(TopicId topicId, int partition, Row stored)
    {
        if (Parsed.TryGetValue(stored, out LeadershipRow? row))
        {
            return row;
        }
        string[] fields = stored.Value.Split(';');
        row = new LeadershipRow(
            topicId,
            partition,
            new Assignment(NodeList.Parse(fields[3]), NodeList.Parse(fields[4]), NodeList.Parse(fields[5])),
            new LeaderEpoch(Number<int>(fields[1])),
            fields[2] is "" ? null : new NodeId(Number<int>(fields[2])),
            ReplicaList.ParseInSync(fields[6]) with
            {
                Version = Number<long>(fields[0]),
                Eligible = ReplicaList.Parse(fields[7]),
            }
        );
        return Parsed.GetOrAdd(stored, row);
    }

    private static T Number<T>(string text)
        where T : IParsable<T> => T.Parse(text, CultureInfo.InvariantCulture);
}
