using System.Text.Json;
using System.Text.Json.Serialization;
using StreamCoord.Grains.Leadership;
using StreamCoord.Replication;

namespace StreamCoord.Grains.Recovery;

/// <summary>The state of one silo's data directory, shared with the other silos through the database. Immutable.</summary>
/// <param name="ClusterId">The cluster's id.</param>
/// <param name="NodeId">The node id.</param>
/// <param name="Incarnation">The data directory's identity.</param>
/// <param name="Rows">The newest rows of the leadership table that it has seen.</param>
/// <param name="Logs">The logs in the directory.</param>
internal sealed record RecoveryReport(
    string ClusterId,
    int NodeId,
    Guid Incarnation,
    IReadOnlyList<RecoveryReport.Row> Rows,
    IReadOnlyList<RecoveryReport.Log> Logs
)
{
    /// <summary>True if the directory has a <see cref="DivergenceMark"/>.</summary>
    public bool HasDiverged { get; init; }

    /// <summary>The data directory.</summary>
    [JsonIgnore]
    public ReplicaId Replica => new(new NodeId(NodeId), new Incarnation(Incarnation));

    /// <summary>Reads a report.</summary>
    public static RecoveryReport Parse(string json) => JsonSerializer.Deserialize(json, RecoveryJson.Default.RecoveryReport)!;

    /// <summary>Serializes the report for the database.</summary>
    public string ToJson() => JsonSerializer.Serialize(this, RecoveryJson.Default.RecoveryReport);

    /// <summary>A leadership row, with its lists in the table's text format.</summary>
    internal sealed record Row(
        Guid TopicId,
        int Partition,
        int Epoch,
        int? Leader,
        string Replicas,
        string Adding,
        string Removing,
        string InSync,
        string Eligible,
        long Version
    )
    {
        /// <summary>Converts from a leadership row.</summary>
        public static Row Of(LeadershipRow row) =>
            new(
                row.TopicId.Value,
                row.Partition,
                row.LeaderEpoch.Value,
                row.LeaderNode?.Value,
                NodeList.Format(row.Assignment.Replicas),
                NodeList.Format(row.Assignment.Adding),
                NodeList.Format(row.Assignment.Removing),
                ReplicaList.FormatInSync(row.InSync),
                ReplicaList.Format(row.InSync.Eligible),
                row.InSync.Version
            );

        /// <summary>Converts to a leadership row.</summary>
        public LeadershipRow ToRow() =>
            new(
                new TopicId(TopicId),
                Partition,
                new Assignment(NodeList.Parse(Replicas), NodeList.Parse(Adding), NodeList.Parse(Removing)),
                new LeaderEpoch(Epoch),
                Leader is { } node ? new NodeId(node) : null,
                ReplicaList.ParseInSync(InSync) with
                {
                    Version = Version,
                    Eligible = ReplicaList.Parse(Eligible),
                }
            );
    }

    /// <summary>A log's last leader epoch and end offset.</summary>
    internal sealed record Log(Guid TopicId, int Partition, int LastEpoch, long EndOffset)
    {
        /// <summary>The stored high watermark, which may be a few seconds old.</summary>
        public long Committed { get; init; }

        /// <summary>Its last epochs. Null in the report of a version that does not list them.</summary>
        public IReadOnlyList<Epoch>? Epochs { get; init; }
    }

    /// <summary>A leader epoch and its first offset.</summary>
    internal sealed record Epoch(int Number, long Start);
}

/// <summary>The JSON of reports.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower)]
[JsonSerializable(typeof(RecoveryReport))]
internal sealed partial class RecoveryJson : JsonSerializerContext;
