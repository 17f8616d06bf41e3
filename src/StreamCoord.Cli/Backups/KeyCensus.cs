using System.Collections.Concurrent;
using StreamCoord.Grains.Backups;
using StreamCoord.Grains.Tiering;

namespace StreamCoord.Cli.Backups;

/// <summary>Counts the archives and objects that each key has encrypted, with one request for each. One call at a time.</summary>
internal sealed class KeyCensus
{
    private const int Concurrency = 16;

    private readonly ConcurrentDictionary<string, long> _counts = new();
    private long _plain;

    /// <summary>The counts by key id.</summary>
    public IReadOnlyDictionary<string, long> Counts => _counts;

    /// <summary>The number of those without a valid encryption header. Claims and markers do not count.</summary>
    public long Plain => _plain;

    /// <summary>Adds all that is below a location. Returns false if the location is neither a tier nor a target of backups.</summary>
    public async Task<bool> AddAsync(EncryptedStore store, CancellationToken stop)
    {
        bool isRecognized = false;
        var options = new ParallelOptions { MaxDegreeOfParallelism = Concurrency, CancellationToken = stop };
        await Parallel.ForEachAsync(store.ListFolderAsync("", stop), options, async (listed, token) =>
        {
            string[] path = listed.Key.Split('/');
            bool isArchive = listed.Key.EndsWith(".tar", StringComparison.Ordinal);
            string? id = await store.FindKeyIdAsync(listed.Key, token);
            if (id is not null)
            {
                _counts.AddOrUpdate(id, 1, (_, count) => count + 1);
            }
            else if (isArchive || path is [_, "partitions" or "tables" or "trash" or "files", ..])
            {
                Interlocked.Increment(ref _plain);
            }
            if (
                listed.Key == TierSetup.MarkerOf(path[0])
                || StoredBackup.TryParse(listed.Key, 0) is not null
                || (isArchive && id is not null)
            )
            {
                isRecognized = true;
            }
        });
        return isRecognized;
    }
}
