using System.Formats.Tar;
using System.IO.Pipelines;
using System.Text.Json;
using System.Text.RegularExpressions;
using StreamCoord.Log;
using StreamCoord.Log.Tiering;
using StreamCoord.Records;

namespace StreamCoord.Grains.Backups;

/// <summary>
/// Reads and checks a stored archive, one file at a time. Verification and restore share it, so that an archive that passes one passes the
/// other. Used once, by one caller.
/// </summary>
internal sealed partial class BackupReader(IBackupStore store, string name)
{
    /// <summary>Above the size of a segment. A larger file is a single batch.</summary>
    private const int FileBytesMax = 64 * 1024 * 1024;

    /// <summary>Above the size of a table's file. An incremental backup's manifest has about 10 kB for each busy partition.</summary>
    private const int OtherBytesMax = 1024 * 1024 * 1024;
    private const int ChunkBytes = 1024 * 1024;

    private readonly HashSet<string> _stateFiles = [];
    private byte[] _buffer = new byte[ChunkBytes];
    private BackupChecksum _checksum;
    private string? _damage;
    private bool _wantsOnlyManifest;

    /// <summary>Receives the bytes read so far and the archive's size.</summary>
    public Action<long, long> Progress { get; init; } = (_, _) => { };

    /// <summary>Receives the relative path and the content of each log file. The content is valid only during the call.</summary>
    public Action<string, ReadOnlyMemory<byte>> Extract { get; init; } = (_, _) => { };

    /// <summary>Like <see cref="Extract"/>. Reading pauses, and the content stays valid, until the task completes.</summary>
    public Func<string, ReadOnlyMemory<byte>, Task> ExtractAsync { get; init; } = (_, _) => Task.CompletedTask;

    /// <summary>Selects the topics whose objects are read, by name. An archive that has its records passes on all.</summary>
    public Func<string, bool> WantsTopic { get; init; } = _ => true;

    /// <summary>If set, it is like <see cref="ExtractAsync"/> for the tables' files, which follow the log files.</summary>
    public Func<string, ReadOnlyMemory<byte>, Task>? ExtractTableFileAsync { get; init; }

    /// <summary>Whether the objects of an incremental backup's tables are read for <see cref="ExtractTableFileAsync"/>.</summary>
    public bool WantsTableObjects { get; init; } = true;

    [GeneratedRegex($@"^{LogLayout.Root}/[A-Za-z0-9_-]+/[0-9]+/([0-9]+\.(log|snapshot)|(?<state>{LogLayout.StateFileName}))\z")]
    private static partial Regex LogFile { get; }

    /// <summary>Returns why the archive is incomplete or damaged; null if it is intact.</summary>
    /// <exception cref="IOException">The store failed, or the archive has a newer format. Nothing is known about its state.</exception>
    public async Task<string?> FindProblemAsync(CancellationToken stop)
    {
        try
        {
            return (await ReadAsync(stop)).Damage;
        }
        catch (InvalidDataException problem)
        {
            return problem.Message;
        }
    }

    /// <summary>Returns the manifest of an incremental backup, without reading its objects. Null for any other archive.</summary>
    /// <exception cref="InvalidDataException">It is damaged.</exception>
    /// <exception cref="IOException">The store failed, or the archive has a newer format.</exception>
    public async Task<BackupManifest?> FindIncrementalAsync(CancellationToken stop)
    {
        _wantsOnlyManifest = true;
        BackupContents? contents = await ReadArchiveAsync(stop);
        return contents?.Damage is { } damage ? throw new InvalidDataException(damage) : contents?.Incremental;
    }

    /// <summary>Reads the whole archive. The objects of an incremental backup are passed on as the files that an archive has.</summary>
    /// <exception cref="InvalidDataException">It is not a complete backup.</exception>
    /// <exception cref="IOException">The store failed, or the archive has a newer format.</exception>
    public async Task<BackupContents> ReadAsync(CancellationToken stop)
    {
        BackupContents contents = (await ReadArchiveAsync(stop))!;
        if (contents.Incremental is not { } backup)
        {
            return contents;
        }
        using var objects = new ObjectReader(store, backup, WantsTopic, Progress);
        await objects.ReadAsync(
            (file, content) =>
            {
                TakeLogFile(file, content, isState: false);
                return ExtractAsync(file, content);
            },
            WantsTableObjects ? ExtractTableFileAsync : null,
            stop
        );
        return contents with { Manifest = backup.WithoutObjects().ToBytes(), Damage = objects.Damage ?? _damage };
    }

    private async Task<BackupContents?> ReadArchiveAsync(CancellationToken stop)
    {
        var pipe = new Pipe(new PipeOptions(pauseWriterThreshold: 4 * ChunkBytes, resumeWriterThreshold: 2 * ChunkBytes));
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(stop);
        Task downloading = DownloadAsync(pipe.Writer, ended.Token);
        try
        {
            return await ReadFilesAsync(pipe.Reader, stop);
        }
        finally
        {
            await ended.CancelAsync();
            await pipe.Reader.CompleteAsync();
            await downloading;
        }
    }

    private static async Task<TarEntry?> ReadHeaderAsync(TarReader reader, CancellationToken stop)
    {
        try
        {
            return await reader.GetNextEntryAsync(copyData: false, stop);
        }
        catch (EndOfStreamException)
        {
            return null;
        }
        catch (Exception failure)
            when (failure
                    is InvalidDataException
                        or FormatException
                        or OverflowException
                        or NotSupportedException
                        or ArgumentException
                        or InvalidOperationException
            )
        {
            throw new InvalidDataException($"A tar header is damaged: {failure.Message}", failure);
        }
    }

    private static string? FindDamage(string file, ReadOnlySpan<byte> segment)
    {
        var batches = new BatchSequence(segment);
        while (batches.MoveNext(out BatchHeader header, out ReadOnlySpan<byte> batch))
        {
            if (BatchValidator.CheckStored(batch) is not BatchProblem.None and var problem)
            {
                return $"The batch at offset {header.BaseOffset} in '{file}' is damaged: {problem.Describe()}";
            }
        }
        return batches.Problem == BatchProblem.None
            ? null
            : $"'{file}' is damaged at byte {batches.ConsumedBytes}: {batches.Problem.Describe()}";
    }

    // Passes the store's failures to the reader, as a type that it cannot mistake for damage. Decryption finds real damage.
    private async Task DownloadAsync(PipeWriter writer, CancellationToken stop)
    {
        try
        {
            await store.ReadAsync(name, writer.AsStream(leaveOpen: true), Progress, stop);
            await writer.CompleteAsync();
        }
        catch (Exception failure)
        {
            bool isKept = failure is OperationCanceledException or MissingKeyException or ColdObjectException or InvalidDataException;
            await writer.CompleteAsync(isKept ? failure : new IOException(failure.Message));
        }
    }

    private async Task<BackupContents?> ReadFilesAsync(PipeReader archive, CancellationToken stop)
    {
        await using var reader = new TarReader(archive.AsStream(leaveOpen: true));
        BackupContents? contents = null;
        await TarHeaders.CheckNextAsync(archive, 0, stop);
        while (await ReadHeaderAsync(reader, stop) is { } entry)
        {
            Match log = LogFile.Match(entry.Name);
            bool isTableFile =
                entry.Name.StartsWith($"{BackupCopies.FilesRoot}/", StringComparison.Ordinal) && BackupCopies.IsPath(entry.Name);
            // The manifest proves that the archive is complete only if it is last.
            if (
                contents is not null
                || entry.EntryType != TarEntryType.RegularFile
                || !(log.Success || isTableFile || entry.Name == BackupManifest.FileName)
            )
            {
                throw new InvalidDataException($"It has the unexpected entry '{entry.Name}'.");
            }
            if (entry.Name != BackupManifest.FileName && _wantsOnlyManifest)
            {
                return null;
            }
            ReadOnlyMemory<byte> content = await ReadContentAsync(entry, log.Success ? FileBytesMax : OtherBytesMax, stop);
            _checksum = _checksum.Add(entry.Name, content.Span);
            if (log.Success)
            {
                TakeLogFile(entry.Name, content, log.Groups["state"].Success);
                await ExtractAsync(entry.Name, content);
            }
            else if (isTableFile)
            {
                await (ExtractTableFileAsync?.Invoke(entry.Name, content) ?? Task.CompletedTask);
            }
            else
            {
                contents = TakeManifest(entry, content);
            }
            await TarHeaders.CheckNextAsync(archive, entry.Length, stop);
        }
        return contents ?? throw new InvalidDataException("It ends before its manifest.");
    }

    // The buffer grows with the bytes that arrive, not with the size that the header declares.
    private async Task<ReadOnlyMemory<byte>> ReadContentAsync(TarEntry entry, int bytesMax, CancellationToken stop)
    {
        int filled = 0;
        while (filled < entry.Length)
        {
            if (filled == _buffer.Length)
            {
                if (entry.Length > bytesMax && !(BatchHeader.TryRead(_buffer, out BatchHeader only) && only.SizeBytes == entry.Length))
                {
                    throw new InvalidDataException($"'{entry.Name}' declares {entry.Length} bytes, more than a backup's file has.");
                }
                Array.Resize(ref _buffer, (int)Math.Min(2L * filled, Array.MaxLength));
            }
            int count = await entry.DataStream!.ReadAsync(_buffer.AsMemory(filled), stop);
            filled +=
                count > 0
                    ? count
                    : throw new InvalidDataException($"It ends after {filled} of the {entry.Length} bytes that '{entry.Name}' declares.");
        }
        return _buffer.AsMemory(0, filled);
    }

    private void TakeLogFile(string file, ReadOnlyMemory<byte> content, bool isState)
    {
        if (isState)
        {
            _stateFiles.Add(file);
        }
        else if (file.EndsWith(".log", StringComparison.Ordinal))
        {
            _damage ??= FindDamage(file, content.Span);
        }
        Extract(file, content);
    }

    private BackupContents TakeManifest(TarEntry entry, ReadOnlyMemory<byte> content)
    {
        BackupManifest manifest;
        try
        {
            manifest = BackupManifest.Read(content.Span);
        }
        catch (JsonException failure)
        {
            throw new InvalidDataException($"Its manifest is damaged: {failure.Message}", failure);
        }
        // Archives of the first release have no checksum.
        bool isAltered =
            (entry as PaxTarEntry)?.ExtendedAttributes.GetValueOrDefault(BackupChecksum.Attribute) is { } stored
            && stored.StartsWith(BackupChecksum.Prefix, StringComparison.Ordinal)
            && stored != _checksum.ToString();
        if (manifest.Version > BackupManifest.NewestVersion && !isAltered)
        {
            throw new IOException(
                $"'{name}' has version {manifest.Version}, but this build supports versions up to {BackupManifest.NewestVersion}. "
                    + "Use the newer build that took the backup."
            );
        }
        if (manifest.Objects is not null && isAltered)
        {
            throw new InvalidDataException("Its manifest does not match its checksum.");
        }
        string? damage = _damage
            ?? (
                isAltered ? "Its files do not match its checksum."
                : manifest.Objects is null ? FindMissing(manifest)
                : null
            );
        return new BackupContents(content, manifest.Topics.Sum(topic => topic.Partitions.Count), damage, manifest.Tier is not null)
        {
            Incremental = manifest.Objects is null ? null : manifest,
        };
    }

    // The state file is the last file of each partition that has ever had records.
    private string? FindMissing(BackupManifest manifest) =>
        (
            from topic in manifest.Topics
            from partition in topic.Partitions.Index()
            let directory = LogLayout.DirectoryOf(new TopicId(topic.TopicId), partition.Index)
            where partition.Item.End > 0 && !_stateFiles.Contains($"{directory}/{LogLayout.StateFileName}")
            select $"Files of partition {partition.Index} of topic '{topic.Name}' are missing."
        ).FirstOrDefault();
}
