using System.Formats.Tar;
using Microsoft.Extensions.Logging;
using StreamCoord.Backups;
using StreamCoord.Grains.Leadership;
using StreamCoord.Partitions;

namespace StreamCoord.Grains.Backups;

/// <inheritdoc cref="IBackup"/>
internal sealed partial class Backup(
    IGrainFactory grains,
    LeadershipCache rows,
    BackupPauses pauses,
    BackupManifest manifest,
    IReadOnlyList<PartitionCut> cuts,
    Zxid zxid,
    TimeProvider time,
    ILogger logger
) : IBackup
{
    private static readonly TimeSpan HeartbeatInterval = TimeSpan.FromSeconds(2);

    private readonly CancellationTokenSource _ended = new();
    private Task _signs = Task.CompletedTask;

    // The smallest topics come first, so that retention is soon free again for most of them.
    private readonly PartitionCut[] _cuts =
    [
        .. cuts.GroupBy(cut => cut.TopicId).OrderBy(topic => topic.Sum(cut => cut.SizeBytes)).SelectMany(topic => topic),
    ];

    // The index of the cut that is being copied, and the first offset that is still needed of it.
    private volatile Tuple<int, Offset> _progress = new(0, Offset.Zero);

    // Why the heartbeats have ended the backup, or null.
    private volatile BackupFailedException? _failure;

    /// <inheritdoc/>
    public Zxid Zxid => zxid;

    /// <inheritdoc/>
    public long ExpectedBytes => cuts.Sum(cut => cut.SizeBytes);

    /// <summary>If set, finds what need not be copied, because the tier has it.</summary>
    public Func<PartitionCut, CancellationToken, Task<UploadedPart?>>? FindUploaded { get; set; }

    /// <inheritdoc/>
    public async Task WriteAsync(Stream output, CancellationToken cancellationToken)
    {
        _signs = KeepMaintenanceAwayAsync();
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, _ended.Token);
        try
        {
            await WriteArchiveAsync(output, stop.Token);
        }
        catch (OperationCanceledException) when (_failure is { } failure)
        {
            throw failure;
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _ended.CancelAsync();
        await _signs;
        _ended.Dispose();
        await pauses.EndAsync();
    }

    private async Task WriteArchiveAsync(Stream output, CancellationToken cancellationToken)
    {
        await using var archive = new TarWriter(output, TarEntryFormat.Pax, leaveOpen: true);
        var files = new BackupFiles(archive, manifest.TakenAt);
        using var segment = new MemoryStream();
        BackupManifest written = manifest;
        PartitionCut? missed = null;
        foreach ((int index, PartitionCut cut) in _cuts.Index())
        {
            _progress = new(index, Offset.Zero);
            UploadedPart? uploaded = FindUploaded is null ? null : await FindUploaded(cut, cancellationToken);
            written = uploaded is null ? written : written with { Version = BackupManifest.NewestVersion, Tier = uploaded.Owner };
            Zxid? renamed = rows.Bindings.FindLastChange(cut.TopicId);
            IPartitionGrain partition = grains.GetGrain<IPartitionGrain>(cut.Partition.ToString());
            var copy = new PartitionCopy(partition, cut, zxid, segment, files, time, uploaded)
            {
                Advanced = next => _progress = new(index, next),
            };
            await copy.RunAsync(cancellationToken);
            missed ??= copy.HasMissedRecords ? cut : null;
            FailIfLapsed(missed);
            // A partition is read by its name, which may have belonged to another topic meanwhile.
            bool hasKeptName =
                rows.FindNamed(cut.TopicId, cut.Partition) is not null && rows.Bindings.FindLastChange(cut.TopicId) == renamed;
            if (cut.End > (uploaded?.End ?? cut.Start) && !hasKeptName)
            {
                throw new BackupFailedException($"Topic '{cut.Partition.Topic}' was deleted during the backup. Take the backup again.");
            }
        }
        _progress = new(_cuts.Length, Offset.Zero);
        // A pause may have ended since the last heartbeat.
        if (await ExtendPausesAsync() is { } failure)
        {
            throw failure;
        }
        FailIfLapsed(missed);
        await files.WriteAsync(BackupManifest.FileName, written.ToBytes(), cancellationToken);
        LogWritten(logger, manifest.BackupId, files.WrittenBytes);
    }

    // Missing records are acceptable only if a user deleted them. After a lapse, retention may have deleted them instead.
    private void FailIfLapsed(PartitionCut? missed)
    {
        if (missed is not null && pauses.MayHaveLapsed)
        {
            throw new BackupFailedException(
                $"Records of {missed.Partition} were deleted while a silo could not be reached. Take the backup again."
            );
        }
    }

    private async Task KeepMaintenanceAwayAsync()
    {
        using var timer = new PeriodicTimer(HeartbeatInterval, time);
        try
        {
            while (_failure is null && await timer.WaitForNextTickAsync(_ended.Token))
            {
                _failure = await ExtendPausesAsync();
            }
            await _ended.CancelAsync();
        }
        catch (OperationCanceledException)
        {
            // The backup has ended.
        }
    }

    private async Task<BackupFailedException?> ExtendPausesAsync()
    {
        (int index, Offset from) = _progress;
        ArraySegment<PartitionCut> left = new(_cuts, index, _cuts.Length - index);
        var needs = new BackupNeeds(
            [.. left.Select(cut => cut.TopicId).Distinct()],
            left is [var first, ..] ? first.Partition.Partition : 0,
            from
        );
        return await pauses.ExtendAsync(needs) is { } full
            ? new(
                $"The disk of broker {full} is full, so its retention has deleted records that the backup had yet to copy. "
                    + "Free some space, and take the backup again."
            )
            : null;
    }

    [LoggerMessage(3011, LogLevel.Information, "Backup {BackupId} completed: {SizeBytes} bytes.")]
    private static partial void LogWritten(ILogger logger, Guid backupId, long sizeBytes);
}
