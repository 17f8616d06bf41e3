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
    IReadOnlyList<IBackupNodeGrain> silos,
    BackupManifest manifest,
    IReadOnlyList<PartitionCut> cuts,
    Zxid zxid,
    TimeProvider time,
    ILogger logger
) : IBackup
{
    private static readonly TimeSpan HeartbeatInterval = TimeSpan.FromSeconds(10);

    private readonly CancellationTokenSource _ended = new();
    private Task _signs = Task.CompletedTask;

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
        await using var archive = new TarWriter(output, TarEntryFormat.Pax, leaveOpen: true);
        var files = new BackupFiles(archive, manifest.TakenAt);
        using var segment = new MemoryStream();
        BackupManifest written = manifest;
        foreach (PartitionCut cut in cuts)
        {
            UploadedPart? uploaded = FindUploaded is null ? null : await FindUploaded(cut, cancellationToken);
            written = uploaded is null ? written : written with { Version = BackupManifest.NewestVersion, Tier = uploaded.Owner };
            Zxid? renamed = rows.Bindings.FindLastChange(cut.TopicId);
            await new PartitionCopy(
                grains.GetGrain<IPartitionGrain>(cut.Partition.ToString()),
                cut,
                zxid,
                segment,
                files,
                time,
                uploaded
            ).RunAsync(cancellationToken);
            // A partition is read by its name, which may have belonged to another topic meanwhile.
            bool hasKeptName =
                rows.FindNamed(cut.TopicId, cut.Partition) is not null && rows.Bindings.FindLastChange(cut.TopicId) == renamed;
            if (cut.End > (uploaded?.End ?? cut.Start) && !hasKeptName)
            {
                throw new BackupFailedException($"Topic '{cut.Partition.Topic}' was deleted during the backup. Take the backup again.");
            }
        }
        await files.WriteAsync(BackupManifest.FileName, written.ToBytes(), cancellationToken);
        LogWritten(logger, manifest.BackupId, files.WrittenBytes);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _ended.CancelAsync();
        await _signs;
        _ended.Dispose();
        await NotifyAsync(silo => silo.End(manifest.BackupId));
    }

    private async Task KeepMaintenanceAwayAsync()
    {
        using var timer = new PeriodicTimer(HeartbeatInterval, time);
        try
        {
            while (await timer.WaitForNextTickAsync(_ended.Token))
            {
                await NotifyAsync(silo => silo.KeepMaintenanceAway(manifest.BackupId));
            }
        }
        catch (OperationCanceledException)
        {
            // The backup has ended.
        }
    }

    private async Task NotifyAsync(Func<IBackupNodeGrain, Task> tell)
    {
        try
        {
            await Task.WhenAll(silos.Select(tell));
        }
        catch (Exception failure) when (failure.IsUnavailable() || failure is OperationCanceledException)
        {
            // A cancelled call must not stop the heartbeats either. The unreachable silo's partitions have moved to silos that were
            // notified.
            LogNotTold(logger, failure.Message);
        }
    }

    [LoggerMessage(3011, LogLevel.Information, "Backup {BackupId} completed: {SizeBytes} bytes.")]
    private static partial void LogWritten(ILogger logger, Guid backupId, long sizeBytes);

    [LoggerMessage(3012, LogLevel.Warning, "Failed to extend or end a silo's maintenance pause for a backup: {Reason}")]
    private static partial void LogNotTold(ILogger logger, string reason);
}
