using System.Data.Common;
using StreamCoord.Replication;

namespace StreamCoord.Grains.Leadership;

/// <summary>
/// Reads the rows of one query. Caches parsed node lists, because most rows have the same ones. Single use; not thread-safe.
/// </summary>
internal sealed class LeadershipRowReader
{
    /// <summary>The columns that a query must select, in this order.</summary>
    public const string Columns = $"{StoredColumns}, CASE WHEN eligible_version = version THEN eligible ELSE '' END AS eligible";

    /// <summary>The columns of an insert. The eligible column defaults to empty.</summary>
    public const string StoredColumns = "topic_id, partition, replicas, leader_epoch, leader_node, in_sync_set, version, adding, removing";

    /// <summary>The leader value of a partition that has never had a leader.</summary>
    public const int NoNode = -1;

    private readonly Dictionary<string, IReadOnlyList<NodeId>> _nodes = [];
    private readonly Dictionary<string, IReadOnlyList<ReplicaId>> _replicas = [];
    private readonly Dictionary<string, InSyncSet> _sets = [];

    public async Task<IReadOnlyList<LeadershipRow>> ReadAsync(DbCommand command)
    {
        await using DbDataReader reader = await command.ExecuteReaderAsync();
        var rows = new List<LeadershipRow>();
        while (await reader.ReadAsync())
        {
            rows.Add(Read(reader));
        }
        return rows;
    }

    /// <summary>The parameters of a statement that stores a row.</summary>
    public static IReadOnlyList<(string, object)> ParametersOf(LeadershipRow row) =>
        [
            ("topic", row.TopicId.ToString()),
            ("partition", row.Partition),
            ("replicas", NodeList.Format(row.Assignment.Replicas)),
            ("epoch", row.LeaderEpoch.Value),
            ("leader", row.LeaderNode?.Value ?? NoNode),
            ("inSync", ReplicaList.FormatInSync(row.InSync)),
            ("version", row.InSync.Version),
            ("adding", NodeList.Format(row.Assignment.Adding)),
            ("removing", NodeList.Format(row.Assignment.Removing)),
            ("eligible", ReplicaList.Format(row.InSync.Eligible)),
        ];

    private LeadershipRow Read(DbDataReader reader)
    {
        int leader = reader.GetInt32(4);
        return new LeadershipRow(
            new TopicId(Guid.ParseExact(reader.GetString(0), "n")),
            reader.GetInt32(1),
            new Assignment(Nodes(reader, 2), Nodes(reader, 7), Nodes(reader, 8)),
            new LeaderEpoch(reader.GetInt32(3)),
            leader == NoNode ? null : new NodeId(leader),
            Parsed(_sets, reader.GetString(5), ReplicaList.ParseInSync) with
            {
                Version = reader.GetInt64(6),
                Eligible = Parsed(_replicas, reader.GetString(9), ReplicaList.Parse),
            }
        );
    }

    private IReadOnlyList<NodeId> Nodes(DbDataReader reader, int column) => Parsed(_nodes, reader.GetString(column), NodeList.Parse);

    private static T Parsed<T>(Dictionary<string, T> known, string text, Func<string, T> parse)
    {
        if (!known.TryGetValue(text, out T? parsed))
        {
            known.Add(text, parsed = parse(text));
        }
        return parsed;
    }
}
