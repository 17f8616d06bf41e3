using System.Runtime.CompilerServices;
using StreamCoord.Grains.InternalLogs;
using StreamCoord.Log.Tiering;
using StreamCoord.Partitions;

namespace StreamCoord.Grains.Backups;

/// <summary>Makes the files of a data directory from an incremental backup's objects, and skips lost ones. Used once.</summary>
internal sealed class ObjectReader(IObjectStore store, BackupManifest backup, Func<string, bool> wantsTopic, Action<long, long> progress)
    : IDisposable
{
    private const int DownloadsMax = 8;

    private readonly BackupObjects _objects = new(store, BackupObjects.DefaultOptions, TimeProvider.System);
    private readonly BackupCopies _copies = backup.Objects!;
    private long _readBytes;
    private long _sizeBytes;

    /// <summary>Describes the first object that was missing or damaged; null if none was.</summary>
    public string? Damage { get; private set; }

    public void Dispose() => _objects.Dispose();

    /// <exception cref="IOException">The store failed.</exception>
    public async Task ReadAsync(
        Func<string, ArraySegment<byte>, Task> takeLogFile,
        Func<string, ReadOnlyMemory<byte>, Task>? takeTableFile,
        CancellationToken stop
    )
    {
        (PartitionCut Cut, string Name)[] wanted =
        [
            .. from topic in backup.Topics
            where wantsTopic(topic.Name)
            from each in topic.Partitions.Index()
            let id = new TopicId(topic.TopicId)
            select (
                new PartitionCut(new(topic.Name, each.Index), id, new(each.Item.LeaderEpoch), new(each.Item.Start), new(each.Item.End), 0),
                new TierPartition(id, each.Index).ToString()
            ),
        ];
        _sizeBytes =
            wanted.Sum(each => _copies.Partitions.GetValueOrDefault(each.Name)?.Entries.Sum(entry => entry.SizeBytes) ?? 0)
            + (takeTableFile is null ? 0 : _copies.Files.Values.Sum(parts => parts.Sum(part => (long)part.SizeBytes)));
        using var segment = new MemoryStream();
        foreach ((PartitionCut cut, string name) in wanted)
        {
            var copy = new PartitionCopy(cut, new(backup.Zxid), segment, takeLogFile, _copies.Tiered.GetValueOrDefault(name));
            await copy.RunAsync(from => ReadAsync(cut, _copies.Partitions.GetValueOrDefault(name), from, stop));
        }
        await (takeTableFile is null ? Task.CompletedTask : ReadTableFilesAsync(takeTableFile, stop));
    }

    /// <exception cref="TierException">One of its parts is lost, or the store failed.</exception>
    public async Task<byte[]> ReadTableFileAsync(string path, CancellationToken stop)
    {
        using var content = new MemoryStream();
        foreach (StoredBytes part in _copies.Files[path])
        {
            await content.WriteAsync(await _objects.ReadAsync(part, stop), stop);
        }
        return content.ToArray();
    }

    private async IAsyncEnumerable<LogChunk> ReadAsync(
        PartitionCut cut,
        LogCopy? copy,
        Offset from,
        [EnumeratorCancellation] CancellationToken stop
    )
    {
        if (copy is null)
        {
            throw new InvalidDataException($"Its manifest lists no objects for {cut.Partition}.");
        }
        if (copy.Start > from.Value)
        {
            yield return new(from, new(copy.Start), IsReset: true);
        }
        await using IAsyncEnumerator<TierEntry> entries = _objects
            .WalkAsync(copy.Entries, _ => true, (_, damage) => Damage ??= $"{cut.Partition}: {damage}")
            .Where(entry => entry.Level == 0)
            .GetAsyncEnumerator(stop);
        Queue<(TierEntry Entry, Task<RecordData> Batches)> downloads = [];
        while (true)
        {
            while (downloads.Count < DownloadsMax && await entries.MoveNextAsync())
            {
                downloads.Enqueue((entries.Current, _objects.ReadAsync(entries.Current, stop)));
            }
            if (!downloads.TryDequeue(out (TierEntry Entry, Task<RecordData> Batches) next))
            {
                yield break;
            }
            if (await IsIntactAsync(next.Batches, $"{cut.Partition}"))
            {
                using RecordData batches = await next.Batches;
                yield return new(new(next.Entry.From), new(next.Entry.Next), batches.Bytes);
            }
            progress(_readBytes += next.Entry.SizeBytes, _sizeBytes);
        }
    }

    private async Task ReadTableFilesAsync(Func<string, ReadOnlyMemory<byte>, Task> take, CancellationToken stop)
    {
        foreach (string path in _copies.Files.Keys)
        {
            Task<byte[]> content = ReadTableFileAsync(path, stop);
            if (await IsIntactAsync(content, $"The table file '{path}'"))
            {
                await take($"{BackupCopies.FilesRoot}/{path}", await content);
                progress(_readBytes += (await content).Length, _sizeBytes);
            }
        }
    }

    private async Task<bool> IsIntactAsync(Task download, string subject)
    {
        try
        {
            await download;
            return true;
        }
        catch (TierException failure) when (failure.IsDamage)
        {
            Damage ??= $"{subject}: {failure.Message}";
            return false;
        }
    }
}
