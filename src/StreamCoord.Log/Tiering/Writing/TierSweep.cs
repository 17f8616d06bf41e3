using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;
using StreamCoord.Clocks;

namespace StreamCoord.Log.Tiering;

/// <summary>
/// Deletes the objects in this cluster's folder that no manifest leads to and no writer can still commit. They are first listed in a trash
/// object, which is emptied once readers have had time and all earlier backups are gone. For one caller at a time; two sweeps on different
/// silos do no harm.
/// </summary>
public sealed class TierSweep(Tier tier)
{
    private const int KeysPerList = 10_000;
    private const int ListBytesMax = 16 * 1024 * 1024;

    // Between these, only the folders of partitions that have removed something are listed.
    private static readonly TimeSpan FullInterval = TimeSpan.FromDays(1);

    private Dictionary<TierPartition, long> _removals = [];
    private List<TrashList> _trash = [];
    private long? _fullAt;

    /// <summary>Runs one round. It makes no request while nothing is removed.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        string owner = await tier.Catalog.FindOwnerAsync();
        Dictionary<TierPartition, long> removals = [];
        foreach (TierPartition partition in await tier.Catalog.ListAsync())
        {
            removals[partition] = (await tier.Catalog.ReadAsync(partition))?.Removals ?? 0;
        }
        bool isFull = _fullAt is not { } last || tier.Time.GetElapsedTime(last) > FullInterval;
        _trash = isFull ? await ReadTrashAsync(owner, stop) : _trash;
        await EmptyTrashAsync(stop);
        IEnumerable<TierPartition> changed = removals
            .Except(_removals)
            .Concat(_removals.Except(removals))
            .Select(pair => pair.Key)
            .Distinct();
        HashSet<string> known = [.. _trash.SelectMany(list => list.Keys)];
        (List<string> unused, List<TierException> failures) = ([], []);
        foreach (string folder in isFull ? [""] : changed.Select(partition => $"{partition}/"))
        {
            await foreach (List<string> keys in ListByPartitionAsync(TierKeys.Partitions(owner) + folder, stop))
            {
                try
                {
                    unused.AddRange((await FindUnusedAsync(keys, stop)).Where(key => !known.Contains(key)));
                }
                catch (TierException failure)
                {
                    // Without one of its pages, nothing is known of this partition. The next round tries it again.
                    failures.Add(failure);
                    removals[TierKeys.TryParse(keys[0])!.Value.Partition] = -1;
                }
            }
        }
        foreach (string[] keys in unused.Chunk(KeysPerList))
        {
            (long point, long nowMs) = (await tier.Catalog.SyncAsync(), tier.Time.Read().NowMs);
            var list = new TrashList($"{TierKeys.Trash(owner)}{point}-{nowMs}-{Guid.NewGuid():n}", point, nowMs, keys);
            await tier.PutAsync(list.Key, Encoding.UTF8.GetBytes(string.Join('\n', keys)), stop);
            _trash.Add(list);
        }
        (_removals, _fullAt) = (removals, isFull ? tier.Time.GetTimestamp() : _fullAt);
        failures.ForEach(failure => throw failure);
    }

    private async IAsyncEnumerable<List<string>> ListByPartitionAsync(string folder, [EnumeratorCancellation] CancellationToken stop)
    {
        List<string> keys = [];
        await foreach (
            (string key, _) in tier.Store.ListFolderAsync(folder, stop).Where(listed => TierKeys.TryParse(listed.Key) is not null)
        )
        {
            if (keys.Count > 0 && TierKeys.TryParse(key)!.Value.Partition != TierKeys.TryParse(keys[0])!.Value.Partition)
            {
                yield return keys;
                keys = [];
            }
            keys.Add(key);
        }
        if (keys.Count > 0)
        {
            yield return keys;
        }
    }

    // The manifest is read after the listing. A writer stores one before it uploads, so none means that the topic is deleted.
    private async Task<IEnumerable<string>> FindUnusedAsync(List<string> keys, CancellationToken stop)
    {
        await tier.Catalog.SyncAsync();
        if (await tier.Catalog.ReadAsync(TierKeys.TryParse(keys[0])!.Value.Partition) is not { } manifest)
        {
            return keys;
        }
        HashSet<string> used = [];
        await tier.ListAsync(manifest.Entries, entry => used.Add(entry.Key)).CountAsync(stop);
        return keys.Where(key =>
            !used.Contains(key)
            && TierKeys.TryParse(key) is var (_, generation, attempt)
            && (generation, attempt).CompareTo((manifest.Generation, manifest.SettledBelow)) < 0
        );
    }

    private async Task<List<TrashList>> ReadTrashAsync(string owner, CancellationToken stop)
    {
        List<TrashList> lists = [];
        await foreach ((string key, long sizeBytes) in tier.Store.ListFolderAsync(TierKeys.Trash(owner), stop))
        {
            if (
                sizeBytes is > 0 and <= ListBytesMax
                && key.Split('/')[^1].Split('-') is [var first, var second, _]
                && long.TryParse(first, CultureInfo.InvariantCulture, out long point)
                && long.TryParse(second, CultureInfo.InvariantCulture, out long sinceMs)
            )
            {
                string[] keys = await tier.ReadAsync(
                    new(key, 0, (int)sizeBytes),
                    bytes => Encoding.UTF8.GetString(bytes).Split('\n'),
                    stop
                );
                lists.Add(
                    new TrashList(
                        key,
                        point,
                        sinceMs,
                        [.. keys.Where(each => TierKeys.TryParse(each) is not null && TierKeys.OwnerOf(each) == owner)]
                    )
                );
            }
        }
        return lists;
    }

    private async Task EmptyTrashAsync(CancellationToken stop)
    {
        List<TrashList> due = _trash.FindAll(list => tier.Time.Read().AgeMs(list.SinceMs) >= tier.Options.DeleteDelayMs);
        long oldestPin = due.Count == 0 ? 0 : await tier.Catalog.FindOldestPinAsync();
        foreach (TrashList list in due.Where(list => list.Point < oldestPin))
        {
            await Parallel.ForEachAsync(
                list.Keys,
                new ParallelOptions { MaxDegreeOfParallelism = 8, CancellationToken = stop },
                async (key, token) => await tier.DeleteAsync(key, token)
            );
            await tier.DeleteAsync(list.Key, stop);
            _trash.Remove(list);
        }
    }

    // Objects that were unused at a point of the catalog, so that no backup that began later refers to them.
    private sealed record TrashList(string Key, long Point, long SinceMs, string[] Keys);
}
