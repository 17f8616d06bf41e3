using StreamCoord.Grains.Backups;
using StreamCoord.Log;
using StreamCoord.Records;

namespace StreamCoord.Simulator.Checks;

/// <summary>
/// A backup must restore the committed records of its instant. They are noted as the leaders commit them. A compacted partition may lack
/// some, but a consumer must end with the same value for each key, and the same open transactions.
/// </summary>
internal sealed class BackupCheck(Cluster cluster)
{
    private const int ReadBytes = 1024 * 1024;

    private readonly Dictionary<string, Witness> _witnesses = [];
    private readonly HashSet<PartitionLog> _reading = [];

    public int ComparedCount { get; private set; }

    public int CompactedCount { get; private set; }

    /// <summary>The partitions whose records were removed before they could be noted.</summary>
    public int UnknownCount { get; private set; }

    public void Start() => cluster.World.Every(50, () =>
        {
            foreach (PartitionReplica replica in cluster.Serving.SelectMany(silo => silo.Replicas.All).Where(each => each.IsLeading))
            {
                string directory = LogLayout.DirectoryOf(replica.TopicId, replica.Partition);
                Witness witness = _witnesses[directory] = _witnesses.GetValueOrDefault(directory) ?? new();
                witness.Compacts |= replica.Log.Config.Compacts;
                if (replica.Log.HighWatermark > witness.End && _reading.Add(replica.Log))
                {
                    cluster.World.Spawn(() => NoteAsync(replica.Log, witness));
                }
            }
        });

    public async Task RequireExactAsync(IBackupStore store, string name)
    {
        Dictionary<string, List<Batch>> restored = [];
        Dictionary<string, Offset> starts = [];
        BackupContents contents = await new BackupReader(store, name) { Extract = Take }.ReadAsync(CancellationToken.None);
        if (contents.Damage is { } damage)
        {
            cluster.World.Fail($"{name} is damaged. {damage}");
        }
        var backup = BackupManifest.Read(contents.Manifest.Span);
        foreach (BackupManifest.Topic topic in backup.Topics)
        {
            foreach ((int number, BackupManifest.Partition cut) in topic.Partitions.Index().Where(each => each.Item.Start < each.Item.End))
            {
                string directory = LogLayout.DirectoryOf(new(topic.TopicId), number);
                bool isTiered = contents.Incremental?.Objects!.Tiered.ContainsKey($"{new TopicId(topic.TopicId)}-{number}") == true;
                Offset start = isTiered ? starts[directory] : new(cut.Start);
                Zxid? zxid = new TopicId(topic.TopicId) == TreePartition.TopicId ? new Zxid(backup.Zxid) : null;
                if (FindDifference(restored.GetValueOrDefault(directory) ?? [], directory, start, new(cut.End), zxid) is { } difference)
                {
                    cluster.World.Fail($"{name} restores {topic.Name}-{number} from {start} to {cut.End} wrongly: {difference}");
                }
            }
        }

        void Take(string file, ReadOnlyMemory<byte> content)
        {
            string directory = file[..file.LastIndexOf('/')];
            if (file.EndsWith(LogLayout.StateFileName, StringComparison.Ordinal))
            {
                starts[directory] = LogLayout.StartsIn(content.ToArray())!.Value.LocalStart;
            }
            else if (ArchivedLog.IsSegment(file))
            {
                restored[directory] = [.. restored.GetValueOrDefault(directory) ?? [], .. Split(content.Span)];
            }
        }
    }

    private static List<Batch> Split(ReadOnlySpan<byte> bytes)
    {
        List<Batch> batches = [];
        for (var sequence = new BatchSequence(bytes); sequence.MoveNext(out BatchHeader header, out ReadOnlySpan<byte> batch); )
        {
            batches.Add(new(header, batch.ToArray()));
        }
        return batches;
    }

    // The offset of each key's value, and of each record whose transaction is open.
    private static SortedSet<long> Replay(IEnumerable<Batch> batches)
    {
        List<(string Key, long Offset, bool HasValue)> decided = [];
        Dictionary<long, List<(string Key, long Offset, bool HasValue)>> open = [];
        foreach ((BatchHeader header, byte[] bytes) in batches)
        {
            if (header.IsControl)
            {
                if (TransactionMarker.TryRead(bytes) is { } marker && open.Remove(header.ProducerId, out var ended) && marker.IsCommit)
                {
                    decided.AddRange(ended);
                }
                continue;
            }
            using var records = new RecordReader(bytes);
            while (records.MoveNext(out RecordView record))
            {
                (header.IsTransactional ? open[header.ProducerId] = open.GetValueOrDefault(header.ProducerId) ?? [] : decided).Add(
                    (Convert.ToHexString(record.Key.Span), record.Offset.Value, !record.Value.IsNull)
                );
            }
        }
        return
        [
            .. decided
                .GroupBy(each => each.Key, (_, all) => all.MaxBy(each => each.Offset))
                .Where(each => each.HasValue)
                .Concat(open.Values.SelectMany(each => each))
                .Select(each => each.Offset),
        ];
    }

    private string? FindDifference(List<Batch> restored, string directory, Offset start, Offset end, Zxid? zxid)
    {
        if (restored.Zip(restored.Skip(1)).Any(pair => pair.First.Header.NextOffset > pair.Second.Header.BaseOffset))
        {
            return "its batches overlap.";
        }
        Witness witness = _witnesses.GetValueOrDefault(directory) ?? new();
        if (witness.WholeFrom > start || witness.End < end)
        {
            UnknownCount++;
            return null;
        }
        Batch[] expected =
        [
            .. witness
                .Batches.Where(each => each.Header.NextOffset > start && each.Header.BaseOffset < end)
                .TakeWhile(each => zxid is null || !PartitionCopy.IsAfter(zxid.Value, each.Bytes)),
        ];
        ComparedCount++;
        if (expected.Length == restored.Count && expected.Zip(restored).All(pair => pair.First.Bytes.SequenceEqual(pair.Second.Bytes)))
        {
            return null;
        }
        CompactedCount++;
        (SortedSet<long> wanted, SortedSet<long> found) = (Replay(expected), Replay(restored));
        return !witness.Compacts ? $"its {restored.Count} batches differ from the {expected.Length} that were committed."
            : wanted.SetEquals(found) ? null
            : $"it lacks the records [{string.Join(' ', wanted.Except(found))}], and revives [{string.Join(' ', found.Except(wanted))}].";
    }

    private async Task NoteAsync(PartitionLog log, Witness witness)
    {
        (LeaderEpoch epoch, Offset committed) = (log.Epoch, log.HighWatermark);
        try
        {
            using RecordData data = (await log.Reads.ReadForReplicaAsync(Offset.Max(witness.End, log.LocalStartOffset), ReadBytes)).Data;
            foreach (Batch batch in Split(data.Bytes.Span).Where(each => each.Header.BaseOffset >= witness.End))
            {
                BatchHeader header = batch.Header;
                if (header.NextOffset <= committed && log.Epoch == epoch)
                {
                    bool isWhole = header.BaseOffset == witness.End && header.RecordCount == header.NextOffset - header.BaseOffset;
                    (witness.End, witness.WholeFrom) = (header.NextOffset, isWhole ? witness.WholeFrom : header.NextOffset);
                    witness.Batches.Add(batch);
                }
            }
        }
        catch (Exception failure) when (failure is IOException or ObjectDisposedException)
        {
            // Another leader has the same records.
        }
        _reading.Remove(log);
    }

    private sealed record Batch(BatchHeader Header, byte[] Bytes);

    private sealed class Witness
    {
        public List<Batch> Batches { get; } = [];

        public Offset End { get; set; } = Offset.Zero;

        public Offset WholeFrom { get; set; } = Offset.Zero;

        public bool Compacts { get; set; }
    }
}
