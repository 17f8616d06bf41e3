using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.Cli.Commands;
using StreamCoord.Grains.Backups;
using StreamCoord.Log.Tiering;
using StreamCoord.Problems;
using StreamCoord.Records;

namespace StreamCoord.Cli.Backups;

/// <summary>
/// Copies one topic from an archive and its tier into the running cluster. The new topic's logs are the only record of the progress, so
/// any machine can resume. Used once.
/// </summary>
/// <param name="call">The command context.</param>
/// <param name="archive">The source.</param>
/// <param name="openTier">Called only if some of the topic's records are not in the archive.</param>
/// <param name="cluster">The target.</param>
/// <param name="conflicts">What the user is asked about.</param>
internal sealed class TopicRestore(
    Invocation call,
    SourceArchive archive,
    Func<IObjectStore> openTier,
    RestoreCalls cluster,
    RestoreConflicts conflicts
)
{
    public async Task RunAsync(string topic, TopicRestoreStatus? unfinished)
    {
        var survey = new TopicSurvey(topic, SourceArchive.ZNodeBytesMax);
        BackupManifest backup = await archive.VerifyAsync(survey.Take);
        ArchivedTopic source = await survey.DescribeAsync(
            backup.Topics.FirstOrDefault(each => each.Name == topic)
                ?? throw new CliException(
                    ExitCodes.Refused,
                    $"{archive.Name} has no topic '{topic}'. Check --topic, or name an older archive from 'streamcoord backups list'."
                )
        );
        string id = RestoreId.Of(archive.Name, backup.BackupId, source.Id, unfinished?.Id);
        ArchivedPartition[] tiered = [.. source.Partitions.Where(each => each.Start < each.LocalStart)];
        using Tier? tier = tiered is [] ? null : new Tier(openTier(), survey.Manifests, new TierOptions(), call.Terminal.Time);
        foreach (ArchivedPartition partition in tiered)
        {
            await RequireObjectsAsync(tier!, partition);
        }
        List<string> found = [];
        if (unfinished is null)
        {
            BackupManifest.Topic? listed = backup.Topics.FirstOrDefault(each => each.Name == conflicts.RegistryTopic);
            ArchivedTopic? registry = listed is null ? null : await survey.DescribeAsync(listed);
            found = await conflicts.FindAsync(
                source,
                take => ScanAsync(conflicts.RegistryTopic, registry?.Partitions ?? [], tier: null, take),
                take => ScanAsync(topic, source.Partitions, tier, take)
            );
            await ConfirmAsync(topic, backup, source, found);
        }

        TopicRestoreStatus restore = await cluster.BeginAsync(id, topic, source);
        try
        {
            await CopyAsync(topic, source, tier, restore);
            await cluster.FinishAsync(restore, source);
        }
        catch
        {
            call.Terminal.Note(
                $"The restore of '{cluster.TargetName}' is unfinished. Run the same command to resume, or delete the topic."
            );
            throw;
        }
        Print(topic, source, found, isResumed: unfinished is not null);
    }

    private async Task ConfirmAsync(string topic, BackupManifest backup, ArchivedTopic source, List<string> found)
    {
        call.Terminal.Note($"The backup from {RestoreConflicts.TimeOf(backup)} has {RestoreConflicts.CountOf(source)} of topic '{topic}'.");
        string warning = string.Join(call.Out.NewLine, found.Select(ForeignText.OneLine));
        // If the only conflict is that the topic is empty, nothing can be read wrongly or run twice.
        await (
            found is [] ? Task.CompletedTask
            : found is [_] && source.RecordsMax == 0 ? LossConfirmation.AskAsync(call, warning)
            : LossConfirmation.RequireAsync(call, warning)
        );
    }

    private async Task ScanAsync(string topic, IReadOnlyList<ArchivedPartition> partitions, Tier? tier, Action<ReadOnlyMemory<byte>> take)
    {
        foreach (ArchivedPartition partition in partitions.Where(each => tier is not null && each.Start < each.LocalStart))
        {
            await foreach (
                ReadOnlyMemory<byte> batch in TierScan.ReadAsync(
                    tier!,
                    partition.Uploaded!,
                    partition.Start,
                    partition.LocalStart,
                    call.Stop
                )
            )
            {
                take(batch);
            }
        }
        await archive.ReadAsync(topic, partitions, (_, batches) =>
        {
            take(batches);
            return Task.CompletedTask;
        });
    }

    private async Task RequireObjectsAsync(Tier tier, ArchivedPartition partition)
    {
        IReadOnlyList<string> problems =
            partition.Uploaded is { } uploaded && uploaded.End >= partition.LocalStart.Value
                ? await new TierVerifier(tier, partition.Key) { IsQuick = true }.RunAsync(
                    uploaded with
                    {
                        Start = partition.Start.Value,
                    },
                    call.Stop
                )
                : ["The backup does not list their objects."];
        if (problems is [var first, ..])
        {
            throw new CliException(
                ExitCodes.Refused,
                $"The records of partition {partition.Key.Partition} below offset {partition.LocalStart} are only in the tier. "
                    + $"{TierException.WithoutRemedy(first)} Nothing was restored."
            );
        }
    }

    private async Task CopyAsync(string topic, ArchivedTopic source, Tier? tier, TopicRestoreStatus restore)
    {
        var sender = new BatchSender(restore.Ends, (partition, from, batches) => cluster.AppendAsync(restore, partition, from, batches));
        ArchivedPartition[] incomplete = [.. source.Partitions.Where(each => sender.EndOf(each.Key.Partition) < each.End)];
        ArchivedPartition[] tiered = [.. incomplete.Where(each => NextOf(each) < each.LocalStart)];
        long sizeBytes = incomplete.Sum(each => each.CountBytesFrom(NextOf(each)));
        long readBytes = 0;
        using var progress = new ArchiveProgress(call.Terminal, "Restoring");

        foreach (ArchivedPartition partition in tiered)
        {
            await foreach (
                ReadOnlyMemory<byte> batch in TierScan.ReadAsync(
                    tier!,
                    partition.Uploaded!,
                    NextOf(partition),
                    partition.LocalStart,
                    call.Stop
                )
            )
            {
                await AddAsync(partition.Key.Partition, batch);
            }
        }
        await archive.ReadAsync(topic, incomplete, AddAsync);
        foreach (ArchivedPartition partition in incomplete)
        {
            // A log whose last records were deleted must still end where it did. For any other, the sender drops this.
            await sender.AddAsync(partition.Key.Partition, MirrorBatches.Filler(partition.End + -1, 1));
        }
        await sender.FlushAsync();

        Offset NextOf(ArchivedPartition partition) => Offset.Max(partition.Start, sender.EndOf(partition.Key.Partition));

        async Task AddAsync(int partition, ReadOnlyMemory<byte> batches)
        {
            await sender.AddAsync(partition, batches);
            progress.Show(readBytes += batches.Length, sizeBytes);
        }
    }

    private void Print(string topic, ArchivedTopic source, List<string> found, bool isResumed)
    {
        string[] flags =
        [
            .. RestoredConfigs
                .ChangesBackTo(source.Configs)
                .Select(change => change.Value is null ? $"--delete-config {change.Name}" : $"-c {Quote($"{change.Name}={change.Value}")}"),
        ];
        string[] advice = flags is []
            ? []
            :
            [
                "Retention and compaction are off, so it keeps all records. To give it the original's settings, run:",
                $"  streamcoord topics alter {cluster.TargetName} {string.Join(' ', flags)}",
            ];
        call.Print(
            new
            {
                archive.Name,
                SourceTopic = topic,
                Topic = cluster.TargetName,
                Partitions = source.Partitions.Count,
                source.RecordsMax,
                Conflicts = found,
                Resumed = isResumed,
                OriginalConfigs = source.Configs,
            },
            advice.Prepend(
                $"Restored topic '{cluster.TargetName}' with {Counted.Of(source.Partitions.Count, "partition")} from {archive.Name}. "
                    + $"It has {RestoreConflicts.CountOf(source)}."
            )
        );
    }

    // Clients choose some values, such as paths, and the user pastes them into a shell.
    private static string Quote(string word) =>
        word.All(each => char.IsAsciiLetterOrDigit(each) || "=.,:/_-".Contains(each))
            ? word
            : $"'{word.Replace("'", @"'\''", StringComparison.Ordinal)}'";
}
