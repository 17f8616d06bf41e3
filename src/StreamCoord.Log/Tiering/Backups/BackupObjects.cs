using StreamCoord.Partitions;
using StreamCoord.Records;

namespace StreamCoord.Log.Tiering;

/// <summary>
/// The objects that incremental backups share. They have the tier's format, and everything that it returns has been checked. Thread-safe.
/// Calls throw <see cref="TierException"/>.
/// </summary>
public sealed class BackupObjects(IObjectStore store, TierOptions options, TimeProvider time) : IDisposable
{
    /// <summary>Small objects, because a silo uploads several at once. Small pages, because each backup repeats what is in none.</summary>
    public static TierOptions DefaultOptions { get; } = new() { ObjectBytes = 16 * 1024 * 1024, PageEntries = 8 };

    /// <summary>Makes the random part of a key.</summary>
    public Func<Guid> NewId { get; init; } = Guid.NewGuid;

    internal Tier Tier { get; } = new(store, new NoCatalog(), options, time);

    /// <inheritdoc/>
    public void Dispose() => Tier.Dispose();

    /// <summary>
    /// Lists pages and objects by offset, each page before its entries. An entry that is not wanted is skipped with all that it leads to.
    /// A page that is missing or damaged is passed to <paramref name="lost"/>.
    /// </summary>
    public async IAsyncEnumerable<TierEntry> WalkAsync(
        IReadOnlyList<TierEntry> entries,
        Func<TierEntry, bool> isWanted,
        Action<TierEntry, string> lost
    )
    {
        foreach (TierEntry entry in entries.Where(isWanted))
        {
            yield return entry;
            IReadOnlyList<TierEntry> listed = [];
            if (entry.Level > 0 && await FindDamageAsync(async () => listed = await Tier.GetPageAsync(entry)) is { } damage)
            {
                lost(entry, damage);
            }
            await foreach (TierEntry below in WalkAsync(listed, isWanted, lost))
            {
                yield return below;
            }
        }
    }

    /// <summary>Downloads a page or object, or only its index. Describes it if it is missing or damaged, or returns null.</summary>
    public Task<string?> FindDamageAsync(TierEntry entry, bool isQuick, CancellationToken stop) =>
        FindDamageAsync(() =>
            entry.Level > 0 ? Tier.ReadPageAsync(entry, stop)
            : isQuick ? Tier.ReadIndexAsync(entry, stop)
            : Tier.CheckAsync(entry, entry.From, entry.Next, stop)
        );

    /// <summary>Downloads an object, or only its last byte. Describes it if it is missing or damaged, or returns null.</summary>
    public Task<string?> FindDamageAsync(StoredBytes stored, bool isQuick, CancellationToken stop) =>
        FindDamageAsync(() =>
            isQuick && stored.SizeBytes > 0
                ? Tier.ReadAsync(new(stored.Key, stored.SizeBytes - 1, 1), last => last, stop)
                : ReadAsync(stored, stop)
        );

    /// <summary>Downloads all batches of an object. The caller disposes them.</summary>
    public Task<RecordData> ReadAsync(TierEntry entry, CancellationToken stop) =>
        CallAsync(async () => await Tier.ReadBlocksAsync(entry.Key, (await Tier.ReadIndexAsync(entry, stop)).Blocks, stop));

    /// <summary>Downloads an object without batches.</summary>
    public Task<byte[]> ReadAsync(StoredBytes stored, CancellationToken stop) =>
        CallAsync(() =>
            Tier.ReadAsync(
                new(stored.Key, 0, stored.SizeBytes),
                bytes => Crc32C.Compute(bytes) == stored.Crc ? bytes : throw TierException.Damaged(stored.Key, "as a whole"),
                stop
            )
        );

    /// <summary>Uploads bytes under a new key, and reads them back.</summary>
    public Task<StoredBytes> PutAsync(BackupKeys keys, string kind, byte[] content, CancellationToken stop) =>
        CallAsync(async () =>
        {
            var stored = new StoredBytes(keys.OfFile(NewId(), store.KeyMark + kind), content.Length, Crc32C.Compute(content));
            await Tier.PutAsync(stored.Key, content, stop);
            await ReadAsync(stored, stop);
            return stored;
        });

    /// <summary>Deletes an object, if it exists.</summary>
    public Task DeleteAsync(string key, CancellationToken stop) =>
        CallAsync(async () =>
        {
            await Tier.DeleteAsync(key, stop);
            return true;
        });

    internal static async Task<T> CallAsync<T>(Func<Task<T>> call)
    {
        try
        {
            return await call();
        }
        catch (TierException failure)
        {
            throw failure.InBackups();
        }
    }

    private static async Task<string?> FindDamageAsync(Func<Task> read)
    {
        try
        {
            await read();
            return null;
        }
        catch (TierException failure)
        {
            TierException own = failure.InBackups();
            return own.IsDamage ? own.Message : throw own;
        }
    }
}
