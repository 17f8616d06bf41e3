using System.Text;
using StreamCoord.Grains.Security;
using StreamCoord.Grains.Teams;
using StreamCoord.Grains.Topics;
using StreamCoord.Log;
using StreamCoord.Log.Tiering;
using StreamCoord.Records;
using StreamCoord.Security;
using StreamCoord.ZNodes.Copies;

namespace StreamCoord.Grains.Backups;

/// <summary>
/// Collects what the restore of one topic needs, while an archive is verified. Only the manifest at the archive's end tells the topic's id,
/// so it notes the files of all topics. Pure; not thread-safe.
/// </summary>
internal sealed class TopicSurvey
{
    private readonly Dictionary<string, (Offset Start, Offset LocalStart)?> _starts = [];
    private readonly List<ArchivedSegment> _segments = [];
    private readonly ArchivedTree _tree;
    private readonly ArchivedTransactions _transactions;

    public TopicSurvey(string topic, long znodeBytesMax)
    {
        string recordPath = TopicPaths.Record(topic);
        _tree = new(
            path => path.EndsWith(recordPath, StringComparison.Ordinal) || ArchivedTransactions.IsVote(path) || MayBeAclOf(topic, path),
            znodeBytesMax
        );
        _transactions = new(topic);
    }

    public ArchivedManifests Manifests { get; } = new();

    /// <summary>Takes the archive's files in their order.</summary>
    public void Take(string file, ReadOnlyMemory<byte> content)
    {
        if (ArchivedLog.IsSegment(file))
        {
            _segments.Add(
                new ArchivedSegment(file, _segments.Count, content.Length, Crc32C.Compute(content.Span), CountRecords(content.Span))
            );
            _tree.Take(file, content);
            _transactions.Take(file, content);
            Manifests.Take(file, content);
        }
        else if (file.EndsWith(LogLayout.StateFileName, StringComparison.Ordinal))
        {
            _starts[DirectoryOf(file)] = LogLayout.StartsIn(content.ToArray()) ?? throw new InvalidDataException($"'{file}' is damaged.");
        }
    }

    /// <summary>Describes a topic, after the last file of an intact archive. Of another topic, only the files are known.</summary>
    public async Task<ArchivedTopic> DescribeAsync(BackupManifest.Topic listed)
    {
        var id = new TopicId(listed.TopicId);
        ILookup<string, ArchivedSegment> segments = _segments.ToLookup(segment => DirectoryOf(segment.Name));
        List<ArchivedPartition> partitions = [];
        foreach ((int number, BackupManifest.Partition partition) in listed.Partitions.Index())
        {
            (var key, string directory) = (new TierPartition(id, number), LogLayout.DirectoryOf(id, number));
            // Unlike the manifest's start, these reflect the records that were deleted while the backup was written.
            (Offset start, Offset localStart) = _starts.GetValueOrDefault(directory) ?? (Offset.Zero, Offset.Zero);
            TierManifest? uploaded = await Manifests.ReadAsync(key);
            start = Offset.Max(start, Offset.Min(new(uploaded?.Start ?? 0), localStart));
            partitions.Add(new ArchivedPartition(key, start, localStart, new(partition.End), uploaded, [.. segments[directory]]));
        }
        return new ArchivedTopic(id, ReadConfigs(listed.Name), partitions, _transactions.ListCommitted(_tree.ByPath))
        {
            Acls = ReadAcls(listed.Name),
            CreatedAt = FindRecord(listed.Name) is { } record ? DateTimeOffset.FromUnixTimeMilliseconds(record.CtimeMs) : null,
        };
    }

    private static long CountRecords(ReadOnlySpan<byte> segment)
    {
        long count = 0;
        for (var batches = new BatchSequence(segment); batches.MoveNext(out BatchHeader header, out _); )
        {
            count += header.IsControl ? 0 : header.RecordCount;
        }
        return count;
    }

    // The service's root is known only after the last file.
    private static bool MayBeAclOf(string topic, string path) =>
        path.EndsWith(TeamsNode.Path, StringComparison.Ordinal)
        || (
            path.Contains("/kafka-acl", StringComparison.Ordinal)
            && path[(path.LastIndexOf('/') + 1)..] is var name
            && (name == AclPattern.Wildcard || topic.StartsWith(Uri.UnescapeDataString(name), StringComparison.Ordinal))
        );

    private string[] ReadAcls(string topic) =>
        [
            .. from znode in _tree.ByPath.Values
            let pattern = SecurityPaths.PatternOf(_tree.Service.ToRelative(znode.Path) ?? "")
            where pattern is { ResourceType: AclResourceType.Topic } && pattern.AppliesTo(topic)
            select Encoding.UTF8.GetString(znode.Data ?? []),
            .. FindTeam(topic) is { } team ? [Encoding.UTF8.GetString(AclNode.Write([team.Rule]))] : Array.Empty<string>(),
        ];

    private Team? FindTeam(string topic) =>
        _tree.ByPath.GetValueOrDefault(_tree.Service.ToAbsolute(TeamsNode.Path)) is { } stored
            ? TeamsNode.TryRead(stored.Data)?.OfTopic(topic)
            : null;

    private static string DirectoryOf(string file) => file[..file.LastIndexOf('/')];

    private WholeZNode? FindRecord(string topic) => _tree.ByPath.GetValueOrDefault(_tree.Service.ToAbsolute(TopicPaths.Record(topic)));

    private IReadOnlyDictionary<string, string> ReadConfigs(string topic) =>
        FindRecord(topic) is { } stored ? TopicRecordNode.Read(stored.Path, stored.Data).Config : new Dictionary<string, string>();
}
