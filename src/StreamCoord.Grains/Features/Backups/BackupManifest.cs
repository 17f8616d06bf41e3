using System.Text.Json;
using System.Text.Json.Serialization;
using StreamCoord.Grains.QuorumStore;

namespace StreamCoord.Grains.Backups;

/// <summary>Lists the contents of a backup. It is the last file in the archive, and a silo reads it on restore. Immutable.</summary>
/// <param name="Version">The format version: <see cref="NewestVersion"/> or older.</param>
/// <param name="BackupId">The backup id. The backed-up znode <see cref="BackupMark.Path"/> holds the same id.</param>
/// <param name="ClusterId">The source cluster.</param>
/// <param name="Zxid">The last znode transaction in the backup.</param>
/// <param name="TakenAt">The time of the backup.</param>
/// <param name="Topics">All topics, including internal ones.</param>
internal sealed record BackupManifest(
    int Version,
    Guid BackupId,
    string ClusterId,
    long Zxid,
    DateTimeOffset TakenAt,
    IReadOnlyList<BackupManifest.Topic> Topics
)
{
    /// <summary>The file's name.</summary>
    public const string FileName = "restore.json";

    /// <summary>The version of a backup that refers to the tier. An older build would restore it without those records.</summary>
    public const int TieredVersion = 2;

    /// <summary>The version of an incremental backup, whose archive has only this file.</summary>
    public const int NewestVersion = 3;

    private const int CompleteVersion = 1;

    /// <summary>The original cluster's folder in the tier; null if the archive has all records.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Tier { get; init; }

    /// <summary>Whether the silo that took it was started with <c>--secure</c>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Secured { get; init; }

    /// <summary>Where the records are, if the backup is incremental.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public BackupCopies? Objects { get; init; }

    /// <summary>The state of Orleans' stream subscriptions. Older archives lack it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<StoredGrain>? Subscriptions { get; init; }

    /// <summary>What could not be read when the backup was taken, as a sentence; null if nothing is missing.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Gap { get; init; }

    /// <summary>Returns the manifest that goes with the files which were made from the objects.</summary>
    public BackupManifest WithoutObjects() => this with { Version = Tier is null ? CompleteVersion : TieredVersion, Objects = null };

    /// <summary>Creates a manifest.</summary>
    public static BackupManifest Of(Guid backupId, string clusterId, long zxid, DateTimeOffset takenAt, IReadOnlyList<PartitionCut> cuts) =>
        new(
            CompleteVersion,
            backupId,
            clusterId,
            zxid,
            takenAt,
            [
                .. cuts.GroupBy(cut => (cut.TopicId, cut.Partition.Topic))
                    .Select(topic => new Topic(
                        topic.Key.Topic,
                        topic.Key.TopicId.Value,
                        [
                            .. topic
                                .OrderBy(cut => cut.Partition.Partition)
                                .Select(cut => new Partition(cut.Epoch.Value, cut.Start.Value, cut.End.Value)),
                        ],
                        topic.Max(cut => cut.ReplicationFactor)
                    )),
            ]
        );

    /// <summary>Serializes the manifest.</summary>
    public byte[] ToBytes() => JsonSerializer.SerializeToUtf8Bytes(this, BackupJson.Default.BackupManifest);

    /// <summary>Reads the file.</summary>
    /// <exception cref="JsonException">The file is corrupt.</exception>
    public static BackupManifest Read(ReadOnlySpan<byte> bytes) =>
        JsonSerializer.Deserialize(bytes, BackupJson.Default.BackupManifest) is { ClusterId.Length: > 0 } read
        && read.Topics.All(topic => topic is { Partitions.Count: > 0 } && topic.Partitions.All(partition => partition is not null))
        && read.Objects?.IsValid != false
            ? read
            : throw new JsonException("Required properties are missing.");

    /// <summary>A topic.</summary>
    /// <param name="Name">The topic name.</param>
    /// <param name="TopicId">The topic id.</param>
    /// <param name="Partitions">The partitions, indexed by partition number.</param>
    /// <param name="ReplicationFactor">The replication factor; 0 if the manifest does not have it.</param>
    internal sealed record Topic(string Name, Guid TopicId, IReadOnlyList<Partition> Partitions, int ReplicationFactor = 0);

    /// <summary>A partition.</summary>
    /// <param name="LeaderEpoch">The leader epoch at the time of the backup.</param>
    /// <param name="Start">The first offset.</param>
    /// <param name="End">The end offset, exclusive.</param>
    internal sealed record Partition(int LeaderEpoch, long Start, long End);
}

/// <summary>The JSON serializer context for the manifest.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower,
    RespectRequiredConstructorParameters = true,
    RespectNullableAnnotations = true
)]
[JsonSerializable(typeof(BackupManifest))]
[JsonSerializable(typeof(BackupCopies))]
[JsonSerializable(typeof(UploadOrder))]
[JsonSerializable(typeof(UploadReply))]
internal sealed partial class BackupJson : JsonSerializerContext;
