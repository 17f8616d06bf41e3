using System.Data.Common;
using System.Formats.Tar;
using Microsoft.Extensions.Logging;
using StreamCoord.Backups;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.InternalLogs;
using StreamCoord.Grains.Leadership;
using StreamCoord.Grains.QuorumStore;
using StreamCoord.Grains.Tables;
using StreamCoord.Partitions;

namespace StreamCoord.Grains.Backups;

/// <inheritdoc cref="IBackup"/>
internal sealed partial class Backup(
    IGrainFactory grains,
    LeadershipCache rows,
    IClusterStore cluster,
    LocalTables? tables,
    BackupPauses pauses,
    BackupManifest manifest,
    IReadOnlyList<PartitionCut> cuts,
    Zxid zxid,
    TimeProvider time,
    ILogger logger
) : IBackup
{
    // The smallest topics come first, so that retention is soon free again for most of them.
    private readonly PartitionCut[] _cuts =
    [
        .. cuts.GroupBy(cut => cut.TopicId).OrderBy(topic => topic.Sum(cut => cut.SizeBytes)).SelectMany(topic => topic),
    ];

    // The index of the cut that is being copied, and the first offset that is still needed of it.
    private volatile Tuple<int, Offset> _progress = new(0, Offset.Zero);

    // The tier's folder, once a partition has left records there.
    private string? _tier;

    // The first partition whose records were deleted before they could be copied.
    private PartitionCut? _missed;

    /// <inheritdoc/>
    public Zxid Zxid => zxid;

    /// <inheritdoc/>
    public long ExpectedBytes => cuts.Sum(cut => cut.SizeBytes);

    /// <summary>If set, finds what need not be copied, because the tier has it.</summary>
    public Func<PartitionCut, CancellationToken, Task<UploadedPart?>>? FindUploaded { get; set; }

    /// <summary>The partitions, in the order in which they should be copied.</summary>
    public IReadOnlyList<PartitionCut> Cuts => _cuts;

    public BackupManifest Manifest => manifest;

    public BackupPauses Pauses => pauses;

    /// <inheritdoc/>
    public string? Gap { get; private set; }

    /// <inheritdoc/>
    public async Task WriteAsync(Stream output, CancellationToken cancellationToken)
    {
        await using var archive = new TarWriter(output, TarEntryFormat.Pax, leaveOpen: true);
        var files = new BackupFiles(archive, manifest.TakenAt);
        Task<(IReadOnlyList<StoredGrain>?, string?)> reading = ReadSubscriptionsAsync();
        await pauses.KeepDuringAsync(stop => CopyAsync(files, stop), FindNeeds, cancellationToken);
        pauses.FailIfLapsed(_missed);
        await CopyTablesAsync(files, cancellationToken);
        (IReadOnlyList<StoredGrain>? subscriptions, string? failure) = await reading;
        Gap = failure is null ? null : $"It lacks the stream subscriptions, because {failure}";
        BackupManifest written = manifest with
        {
            Version = _tier is null ? manifest.Version : BackupManifest.TieredVersion,
            Tier = _tier,
            Subscriptions = subscriptions,
            Gap = Gap,
        };
        await files.WriteAsync(BackupManifest.FileName, written.ToBytes(), cancellationToken);
        LogWritten(logger, manifest.BackupId, files.WrittenBytes);
    }

    /// <summary>An outage of the cluster's store must not keep the records from being backed up, so it is returned as a clause.</summary>
    public async Task<(IReadOnlyList<StoredGrain>? Subscriptions, string? Failure)> ReadSubscriptionsAsync()
    {
        try
        {
            return (await cluster.ListGrainsAsync(), null);
        }
        catch (DbException failure)
        {
            return (null, $"the {cluster.Name} failed: {failure.Message}");
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        tables?.Release(manifest.BackupId);
        await pauses.EndAsync();
    }

    private async Task CopyTablesAsync(BackupFiles files, CancellationToken cancellationToken)
    {
        foreach ((string path, long sizeBytes) in tables is null ? [] : await tables.ListAsync(cancellationToken))
        {
            if (BackupCopies.IsPath(path) && await tables!.TryReadAsync(path, 0, sizeBytes, cancellationToken) is { } content)
            {
                await files.WriteAsync($"{BackupCopies.FilesRoot}/{path}", content, cancellationToken);
            }
        }
    }

    private async Task CopyAsync(BackupFiles files, CancellationToken cancellationToken)
    {
        using var segment = new MemoryStream();
        foreach ((int index, PartitionCut cut) in _cuts.Index())
        {
            _progress = new(index, Offset.Zero);
            UploadedPart? uploaded = FindUploaded is null ? null : await FindUploaded(cut, cancellationToken);
            _tier = uploaded?.Owner ?? _tier;
            Zxid? renamed = rows.Bindings.FindLastChange(cut.TopicId);
            var copy = new PartitionCopy(
                cut,
                zxid,
                segment,
                (name, content) => files.WriteAsync(name, content, cancellationToken),
                uploaded
            )
            {
                Advanced = next => _progress = new(index, next),
            };
            await copy.RunAsync(from => ReadAsync(cut, from, cancellationToken));
            _missed ??= copy.HasMissedRecords ? cut : null;
            pauses.FailIfLapsed(_missed);
            // A partition is read by its name, which may have belonged to another topic meanwhile.
            bool hasKeptName =
                rows.FindNamed(cut.TopicId, cut.Partition) is not null && rows.Bindings.FindLastChange(cut.TopicId) == renamed;
            if (cut.End.Value > (uploaded?.End ?? cut.Start.Value) && !hasKeptName)
            {
                throw new BackupFailedException($"Topic '{cut.Partition.Topic}' was deleted during the backup. Take the backup again.");
            }
        }
        _progress = new(_cuts.Length, Offset.Zero);
    }

    private IAsyncEnumerable<LogChunk> ReadAsync(PartitionCut cut, Offset from, CancellationToken cancellationToken)
    {
        var log = new InternalLog(grains.GetGrain<IPartitionGrain>(cut.Partition.ToString()), (_, reason, _) =>
            new BackupFailedException($"{cut.Partition} could not be read at offset {Offset.Max(from, _progress.Item2)}: {reason}")
        )
        {
            // The partition's leader may change while it is copied.
            Rules = new()
            {
                Retries = new(
                    error => error is not (ErrorCode.CorruptMessage or ErrorCode.UnknownTopicOrPartition),
                    new Retry(time, TimeSpan.FromSeconds(60), PauseMs: 200)
                ),
            },
        };
        return log.ReadAsync(from, cut.End, cancellationToken);
    }

    private BackupNeeds FindNeeds()
    {
        (int index, Offset from) = _progress;
        ArraySegment<PartitionCut> left = new(_cuts, index, _cuts.Length - index);
        return new([.. left.Select(cut => cut.TopicId).Distinct()], left is [var first, ..] ? first.Partition.Partition : 0, from);
    }

    [LoggerMessage(3011, LogLevel.Information, "Backup {BackupId} completed: {SizeBytes} bytes.")]
    private static partial void LogWritten(ILogger logger, Guid backupId, long sizeBytes);
}
