using StreamCoord.Log.Tiering;

namespace StreamCoord.Tables;

/// <summary>The files of one table in a store. Thread-safe. Failures are those of <see cref="IObjectStore"/>.</summary>
/// <param name="store">The store.</param>
/// <param name="prefix">The start of their keys, which ends with '/'.</param>
internal sealed class TableFolder(IObjectStore store, string prefix)
{
    /// <summary>How many requests a task with many files makes at once.</summary>
    public const int Concurrency = 16;

    /// <inheritdoc cref="IObjectStore.KeyMark"/>
    public string KeyMark => store.KeyMark;

    public Task PutAsync(TableFile file, byte[] content, CancellationToken stop) => store.PutAsync(prefix + file, content, stop);

    public Task ReadAsync(TableFile file, long position, Memory<byte> target, CancellationToken stop) =>
        store.GetAsync(prefix + file, position, target, stop);

    public async Task<byte[]> ReadAsync(TableFile file, CancellationToken stop)
    {
        byte[] content = new byte[file.SizeBytes];
        try
        {
            await ReadAsync(file, 0, content, stop);
            return content;
        }
        catch (FileNotFoundException missing)
        {
            string advice = "Restore it, or build the table again from the topic with 'streamcoord tables delete'.";
            throw new FileNotFoundException($"{missing.Message} {advice}", prefix + file, missing);
        }
    }

    public IAsyncEnumerable<TableFile> ListAsync(CancellationToken stop) =>
        store.ListFolderAsync(prefix, stop).Select(each => TableFile.TryParse(each.Key)).OfType<TableFile>();

    public async Task DeleteAsync(IEnumerable<TableFile> files, CancellationToken stop)
    {
        foreach (TableFile[] some in files.Chunk(Concurrency))
        {
            await Task.WhenAll(some.Select(file => store.DeleteAsync(prefix + file, stop)));
        }
    }
}
