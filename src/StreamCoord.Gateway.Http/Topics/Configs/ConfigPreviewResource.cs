using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.Brokers;
using StreamCoord.Partitions;
using StreamCoord.Tables;
using StreamCoord.Topics;

namespace StreamCoord.Gateway.Http.Topics;

/// <summary>Counts the records that a change of configuration would delete, without making it. Thread-safe.</summary>
internal sealed class ConfigPreviewResource(
    IGrainFactory grains,
    IBrokerSettings settings,
    TimeProvider time,
    ITiers? tiers = null,
    ITables? tables = null
)
{
    private const int CallsMax = 64;
    private const int ReadsMax = 2_048;
    private const int ReadsPerPartitionMax = 16;
    private const int ReadBytes = 64 * 1024;
    private const int BatchBytesMax = 2 * 1024 * 1024;

    public async Task<RecordLoss> OfTopicAsync(HttpContext context)
    {
        (IReadOnlyList<ConfigChange> changes, _) = await ConfigChanges.ReadListAsync(context, name => name);
        string name = RequestParameters.WritableTopic(context);
        await TopicConfigResource.RequireNamesAsync(grains, name, changes);
        TopicDescription changed = TopicLookup.Unwrap(await TopicHandle.AlterConfigsAsync(grains, name, changes, validateOnly: true));
        TopicDescription topic = await TopicLookup.DescribeAsync(grains, name);
        BrokerSettings current = settings.Current;
        RecordLoss loss = await CountAsync([
            (topic, RetentionChange.Between(current.Complete(topic.Configs), current.Complete(changed.Configs))),
        ]);
        return
            RetentionChange.OfTable(topic.Configs, changed.Configs) is { } retentionMs
            && await WarnOfRowsAsync(name, retentionMs, context.RequestAborted) is { } warning
            ? loss with
            {
                Warning = $"{loss.Warning} {warning}".TrimStart(),
            }
            : loss;
    }

    /// <summary>A broker's configs are the defaults of all topics.</summary>
    public async Task<RecordLoss> OfBrokerAsync(HttpContext context)
    {
        (IReadOnlyList<ConfigChange> changes, _) = await ConfigChanges.ReadListAsync(context, name => name);
        ConfigReply check = await settings.AlterAsync(null, changes, validateOnly: true);
        if (check.Error != ErrorCode.None)
        {
            // The change itself is refused, or is of a config that only one broker can have.
            return new RecordLoss(0, null);
        }
        // The request does not say whether it is for one broker or for the cluster. A removal uncovers another value in each case.
        BrokerSettings current = settings.Current;
        RecordLoss ofCluster = await CompareAsync(current.WithShared([]), current.WithShared(changes));
        return ofCluster.Warning is null ? await CompareAsync(current, current.With(changes)) : ofCluster;

        async Task<RecordLoss> CompareAsync(BrokerSettings present, BrokerSettings wanted) =>
            await CountAsync(
                (await TopicCatalogue.ListAsync(grains)).Select(topic =>
                    (topic, RetentionChange.Between(present.Complete(topic.Configs), wanted.Complete(topic.Configs)))
                )
            );
    }

    private async Task<string?> WarnOfRowsAsync(string topic, long retentionMs, CancellationToken stop)
    {
        long? rows;
        bool hasRows = false;
        try
        {
            rows = tables is null ? 0 : await tables.CountExpiredAsync(topic, retentionMs, stop);
            hasRows = rows == 0 && tables is not null && await tables.CountExpiredAsync(topic, 0, stop) != 0;
        }
        catch (IOException)
        {
            rows = null;
        }
        return rows switch
        {
            0 => hasRows ? $"This change deletes the rows of table '{topic}' sooner, although none is due yet." : null,
            null => $"This change may delete rows of table '{topic}' that could not be counted.",
            _ => $"This change deletes {Counted.Of(rows, "row")} of table '{topic}'.",
        };
    }

    private async Task<RecordLoss> CountAsync(IEnumerable<(TopicDescription Topic, RetentionChange Change)> topics)
    {
        List<(string Topic, Count? Count)> all = [];
        (TopicDescription Topic, RetentionChange Change)[] affected = [.. topics.Where(each => !each.Change.KeepsAll)];
        int reads = Math.Min(ReadsMax / Math.Max(1, affected.Sum(each => each.Topic.Partitions.Count)), ReadsPerPartitionMax);
        foreach ((TopicDescription topic, RetentionChange change) in affected)
        {
            TieredPartition[] tiered =
                change.RetentionBytes is not null && TierConfigs.IsEnabled(topic.Configs) && tiers is not null
                    ? (await tiers.DescribeAsync(topic.Name)).Partitions
                    : [];
            foreach (PartitionAssignment[] chunk in topic.Partitions.Chunk(CallsMax))
            {
                Count?[] counts = await Task.WhenAll(
                    chunk.Select(each => CountAsync(new(topic.Name, each.Partition), change, tiered, reads))
                );
                all.AddRange(counts.Where(count => count != new Count(0, 0)).Select(count => (topic.Name, count)));
            }
        }
        (long deleted, long compacted) = (all.Sum(each => each.Count?.Deleted ?? 0), all.Sum(each => each.Count?.Compacted ?? 0));
        string[] names = [.. all.Select(each => each.Topic).Distinct()];
        string where = names is [var only] ? $"topic '{only}'" : $"{names.Length} topics";
        string?[] sentences =
        [
            deleted > 0 ? $"This change deletes about {Counted.Of(deleted, "record")} of {where}." : null,
            deleted > 0 && !Array.TrueForAll(affected, each => each.Change.LeavesTier)
                ? "Retention removes whole segments, so some may stay readable until the rest of their segment is due."
                : null,
            deleted == 0 && all.Exists(each => each.Count?.GoesSooner == true)
                ? $"This change deletes the records of {where} sooner, although none is due yet."
                : null,
            compacted > 0
                ? $"Of about {Counted.Of(compacted, "record")} of {where}, compaction will keep only the newest of each key, and none "
                    + "without a key."
                : null,
            all.Count(each => each.Count is null) is > 0 and var unknown
                ? $"It may delete records in {Counted.Of(unknown, "partition")} of {where} that could not be counted."
                : null,
        ];
        return new RecordLoss(deleted, all.Count == 0 ? null : string.Join(' ', sentences.OfType<string>()));
    }

    // Returns null if the partition is unavailable.
    private async Task<Count?> CountAsync(TopicPartition name, RetentionChange change, TieredPartition[] tiered, int reads)
    {
        IPartitionGrain partition = grains.GetGrain<IPartitionGrain>(name.ToString());
        PartitionDescription log = await partition.Describe();
        Offset?[] cuts =
        [
            log.Error == ErrorCode.None ? log.LogStartOffset : null,
            change.RetentionMs is { } ms ? await FindAsync(Math.Max(0, time.GetUtcNow().ToUnixTimeMilliseconds() - ms)) : Offset.Zero,
            change.LeavesTier ? await FindAsync(OffsetTimestamps.EarliestLocal) : Offset.Zero,
        ];
        if (cuts.Contains(null))
        {
            return null;
        }
        long sizeBytes = Array.Find(tiered, each => each.Partition == name) is { } both
            ? both.RemoteBytes + both.PendingBytes
            : log.SizeBytes;
        (Offset cut, long limitBytes) = (cuts.Max()!.Value, change.RetentionBytes ?? long.MaxValue);
        bool goesSooner = change.Shortens && log.HighWatermark > log.LogStartOffset;
        if (cut <= log.LogStartOffset && limitBytes >= sizeBytes && !change.CompactsMore)
        {
            return new Count(0, 0, goesSooner);
        }
        var sample = new LogSample(log.LogStartOffset, log.HighWatermark, sizeBytes, Math.Max(1, reads));
        while (sample.Next is { } from)
        {
            using RecordData read =
                reads == 0 ? RecordData.Empty : (await partition.Fetch(new(from, ReadBytes, 0) { BatchBytesMax = BatchBytesMax })).Data;
            sample.Add(read.Bytes.Span);
        }
        return new Count(
            Math.Max(sample.CountBefore(cut), sample.CountOver(limitBytes)),
            change.CompactsMore ? sample.CountBefore(log.HighWatermark) : 0,
            goesSooner
        );

        async Task<Offset?> FindAsync(long timestampMs) =>
            await partition.FindOffset(timestampMs) is { Error: ErrorCode.None } found
                ? (found.Offset == Offset.None ? log.HighWatermark : found.Offset)
                : null;
    }

    private sealed record Count(long Deleted, long Compacted, bool GoesSooner = false);
}
