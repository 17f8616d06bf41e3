using StreamCoord.Log.Tiering;
using StreamCoord.Tables;

namespace StreamCoord.Grains.Backups;

/// <summary>
/// The tables' files in a backup, as a read-only store for a quick check. Of a Parquet file, it knows only the size, and leaves the target
/// of a read as it is. Thread-safe if <paramref name="read"/> is.
/// </summary>
/// <param name="sizes">Each file's size, by its path below <see cref="BackupCopies.FilesRoot"/>.</param>
/// <param name="read">Returns the content of any other file.</param>
internal sealed class ArchivedTableFiles(IReadOnlyDictionary<string, long> sizes, Func<string, Task<byte[]>> read) : IObjectStore
{
    public async Task GetAsync(string key, long position, Memory<byte> target, CancellationToken stop)
    {
        if (sizes.GetValueOrDefault(key) < position + target.Length)
        {
            throw new FileNotFoundException($"The backup lacks '{key}'.", key);
        }
        if (!key.EndsWith(TableFile.Parquet, StringComparison.Ordinal))
        {
            (await read(key)).AsMemory((int)position, target.Length).CopyTo(target);
        }
    }

    public Task PutAsync(string key, ArraySegment<byte> content, CancellationToken stop) => throw new NotSupportedException();

    public IAsyncEnumerable<(string Key, long SizeBytes)> ListFolderAsync(string folder, CancellationToken stop) =>
        throw new NotSupportedException();

    public Task DeleteAsync(string key, CancellationToken stop) => throw new NotSupportedException();
}
