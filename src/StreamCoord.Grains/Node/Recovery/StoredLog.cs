using System.Globalization;
using Microsoft.Extensions.Logging;
using StreamCoord.Log;
using StreamCoord.Log.Storage;
using StreamCoord.Partitions;

namespace StreamCoord.Grains.Recovery;

/// <summary>What a data directory has of one partition, read before its silo runs. Immutable.</summary>
/// <param name="Log">Its epochs and offsets.</param>
/// <param name="LastTimestampMs">The timestamp of its last record, or -1.</param>
/// <param name="Settled">The records below this offset are committed, or too old to have been on their way to other replicas.</param>
internal sealed record StoredLog(RecoveryReport.Log Log, long LastTimestampMs, long Settled)
{
    /// <summary>How much older than the last record another must be to count as settled.</summary>
    private const int SettlingMs = 1_000;

    /// <summary>Bounds the size of a report.</summary>
    private const int EpochsMax = 32;

    /// <summary>Reads every log. That truncates the partial writes of a crash, as a normal startup does.</summary>
    public static async Task<IReadOnlyList<StoredLog>> ReadAllAsync(
        string dataDirectory,
        TimeProvider time,
        ILoggerFactory logging,
        CancellationToken cancellationToken
    )
    {
        if (ListPartitions(dataDirectory).ToArray() is not [_, ..] partitions)
        {
            return [];
        }
        await using var logs = new LogManager(
            new PhysicalDisk(),
            dataDirectory,
            new LogOptions(),
            time,
            logging.CreateLogger<LogManager>()
        );
        Dictionary<(Guid, int), Offset> committed = (await logs.ReadWatermarksAsync())
            .SelectMany(topic => topic.Partitions.Select(mark => KeyValuePair.Create((topic.TopicId.Value, mark.Partition), mark.Offset)))
            .ToDictionary();
        List<StoredLog> found = [];
        foreach ((TopicId topicId, int partition) in partitions)
        {
            cancellationToken.ThrowIfCancellationRequested();
            PartitionLog log = logs.Get(topicId, partition, LogConfig.Default);
            found.Add(await ReadAsync(topicId.Value, partition, log, committed.GetValueOrDefault((topicId.Value, partition), Offset.Zero)));
            await log.Files.CloseAsync();
        }
        return found;
    }

    /// <summary>Lists the partitions that have a directory.</summary>
    public static IEnumerable<(TopicId TopicId, int Partition)> ListPartitions(string dataDirectory)
    {
        // By name and not by type, because a link to a disk that is not mounted looks like a file.
        foreach (FileSystemInfo topic in DiskPaths.List(Path.Combine(dataDirectory, LogLayout.Root)))
        {
            bool isTopic = Guid.TryParseExact(topic.Name, "n", out Guid topicId);
            foreach (FileSystemInfo log in isTopic ? DiskPaths.List(topic.FullName) : [])
            {
                if (int.TryParse(log.Name, NumberStyles.None, CultureInfo.InvariantCulture, out int partition))
                {
                    yield return (new TopicId(topicId), partition);
                }
            }
        }
    }

    private static async Task<StoredLog> ReadAsync(Guid topicId, int partition, PartitionLog log, Offset committed)
    {
        LeaderEpoch lastEpoch = await log.Files.RecoverAsync();
        var report = new RecoveryReport.Log(topicId, partition, lastEpoch.Value, log.EndOffset.Value)
        {
            Committed = Offset.Min(committed, log.EndOffset).Value,
            Epochs =
            [
                .. (await log.Lookups.ReadEpochsAsync())
                    .TakeLast(EpochsMax)
                    .Select(start => new RecoveryReport.Epoch(start.Epoch.Value, start.StartOffset.Value)),
            ],
        };
        // The tier is not available yet.
        bool isLocal = log.EndOffset > log.LocalStartOffset && log.StartOffset == log.LocalStartOffset;
        long lastMs = isLocal ? await log.Lookups.FindTimestampAsync(log.EndOffset + -1) : -1;
        OffsetReply? recent = lastMs > SettlingMs ? await log.Lookups.FindOffsetAsync(lastMs - SettlingMs) : null;
        return new StoredLog(report, lastMs, Math.Max(report.Committed, recent?.Offset.Value ?? 0));
    }
}
