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

    // Several jobs read all rows.
    private static readonly ConditionalWeakTable<Row, LeadershipRow> Parsed = [];

    /// <summary>See <see cref="ILeadershipTable.ReadChangesAsync"/>. The cursor is the index of the state.</summary>
    public static LeadershipChanges ChangesSince(StoreState state, string? cursor)
    {
        string next = state.Index.ToString(CultureInfo.InvariantCulture);
        LeadershipRow?[]? changed = (cursor is null ? null : state.ListWrittenAfter(Number<long>(cursor)))
            ?.Where(row => IsOfTopic(row.Table))
            .Distinct()
            .Select(row => Find(state, TopicOf(row.Table), Number<int>(row.Key)))
            .ToArray();
        return changed is null || changed.Contains(null)
            ? new([.. All(state)], isWhole: true, next)
            : new([.. changed.OfType<LeadershipRow>()], isWhole: false, next);
    }

    public static IEnumerable<LeadershipRow> All(StoreState state) =>
        state.Tables.Keys.Where(IsOfTopic).SelectMany(table => Of(state, TopicOf(table)));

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

    private static bool IsOfTopic(string table) => table.StartsWith(Prefix, StringComparison.Ordinal);

    private static TopicId TopicOf(string table) => new(Guid.ParseExact(table.AsSpan(Prefix.Length), "n"));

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
