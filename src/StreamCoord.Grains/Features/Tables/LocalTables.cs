using System.Collections.Concurrent;
using StreamCoord.Log.Tiering;

namespace StreamCoord.Grains.Tables;

/// <summary>A silo's place for tables without a tier. Thread-safe.</summary>
/// <param name="Store">A directory in the data directory.</param>
/// <param name="IsStandalone">Whether new tables may use it. In a cluster, the other silos could not read them.</param>
/// <param name="WasUsed">Whether the directory existed when the silo started.</param>
internal sealed record LocalTables(IObjectStore Store, bool IsStandalone, bool WasUsed)
{
    // The instant of each backup that this silo is taking.
    private readonly ConcurrentDictionary<Guid, long> _held = [];

    /// <summary>Keeps the files that the tables had at a backup's instant, until <see cref="Release"/>.</summary>
    public void Hold(Guid backup, Zxid instant) => _held[backup] = instant.Value;

    public void Release(Guid backup) => _held.TryRemove(backup, out _);

    /// <summary>Whether a backup still needs the files whose deletion was recorded at this zxid.</summary>
    public bool IsHeld(long zxid) => _held.Values.Any(instant => instant <= zxid);

    /// <summary>Lists the complete files, by their path in the directory.</summary>
    public async Task<List<(string Path, long SizeBytes)>> ListAsync(CancellationToken stop) =>
        IsStandalone || WasUsed
            ? await Store
                .ListFolderAsync("", stop)
                .Where(file => !file.Key.EndsWith(".partial", StringComparison.Ordinal))
                .ToListAsync(stop)
            : [];

    /// <summary>Returns null if the file has been deleted, which means that no backup with a hold needs it.</summary>
    public async Task<byte[]?> TryReadAsync(string path, long position, long sizeBytes, CancellationToken stop)
    {
        byte[] content = new byte[sizeBytes];
        try
        {
            await Store.GetAsync(path, position, content, stop);
            return content;
        }
        catch (FileNotFoundException)
        {
            return null;
        }
    }
}
