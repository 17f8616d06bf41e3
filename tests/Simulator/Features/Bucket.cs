using System.Runtime.CompilerServices;
using StreamCoord.Grains.Backups;
using StreamCoord.Log.Tiering;
using StreamCoord.Simulator.Checks;

namespace StreamCoord.Simulator.Features;

/// <summary>The object store and the catalog of manifests, on a machine that never loses anything but is sometimes down.</summary>
internal sealed class Bucket(Cluster cluster)
{
    public const string Folder = "simulated-1";

    private const int CallTimeoutMs = 5_000;

    private readonly Dictionary<string, byte[]> _objects = [];
    private readonly Dictionary<TierPartition, TierManifest> _manifests = [];
    private readonly Dictionary<string, TierDeletion> _deletions = [];

    // The archives that are being uploaded.
    private readonly HashSet<string> _begun = [];
    private long _point;

    /// <summary>Small and quick, so that objects are uploaded and deleted within a schedule.</summary>
    public static TierOptions Options { get; } =
        new()
        {
            ObjectBytes = 2 * 1024,
            UploadIntervalMs = 2_000,
            DeleteDelayMs = 3_000,
            CacheBytes = 64 * 1024,
            PageEntries = 3,
        };

    public bool IsDown { get; set; }

    /// <summary>Makes it an immutable store.</summary>
    public bool RefusesDeletions { get; set; }

    /// <summary>Tests change it to lose or damage an object.</summary>
    public Dictionary<string, byte[]> Objects => _objects;

    public int UploadCount { get; private set; }

    public IReadOnlyList<StoredBackup> Archives =>
        [.. _objects.Select(each => StoredBackup.TryParse(each.Key, each.Value.Length)).OfType<StoredBackup>()];

    public IBackupStore Open(SimulatedProcess silo) => new Link(this, silo);

    /// <summary>Returns a copy of the objects that responds at once.</summary>
    public IBackupStore Freeze()
    {
        var copy = new Bucket(cluster);
        foreach ((string key, byte[] content) in _objects)
        {
            copy._objects[key] = content;
        }
        return new Link(copy, silo: null);
    }

    public Tier Connect(SimulatedProcess silo)
    {
        var link = new Link(this, silo);
        return new Tier(link, link, Options, silo);
    }

    private async Task<T> CallAsync<T>(SimulatedProcess? silo, Func<T> effect)
    {
        if (silo is null)
        {
            return effect();
        }
        try
        {
            return await cluster.Network.CallAsync(silo, cluster.Outside, CallTimeoutMs, () =>
                IsDown ? throw new IOException("The store is down.") : Task.FromResult(effect())
            );
        }
        catch (TimeoutException failure)
        {
            throw new TierException(failure.Message, failure);
        }
    }

    private bool Store(TierPartition partition, TierManifest manifest)
    {
        if (manifest.Version != (_manifests.GetValueOrDefault(partition)?.Version ?? 0) + 1)
        {
            throw new TierException("Another writer has changed the manifest.");
        }
        PartitionCheck check = cluster.Topic[partition.Partition];
        check.Require(manifest.End <= check.CommittedEnd.Value, $"The tier has records up to {manifest.End}, which are not committed.");
        check.DispensableTo = Offset.Max(check.DispensableTo, new Offset(manifest.End));
        (_manifests[partition], _point) = (TierManifest.Parse(manifest.ToBytes()), _point + 1);
        return true;
    }

    private string Record(TierDeletion deletion)
    {
        _point++;
        _deletions[$"{_point}"] = TierDeletion.Parse(deletion.ToBytes()) with { Point = deletion.Point > 0 ? deletion.Point : _point };
        return $"{_point}";
    }

    private sealed class Link(Bucket bucket, SimulatedProcess? silo) : IBackupStore, ITierCatalog
    {
        public Task PutAsync(string key, ArraySegment<byte> content, CancellationToken stop)
        {
            byte[] copy = [.. content];
            return bucket.CallAsync(silo, () => (bucket._objects[key], bucket.UploadCount) = (copy, bucket.UploadCount + 1));
        }

        public async Task GetAsync(string key, long position, Memory<byte> target, CancellationToken stop) =>
            (await DownloadAsync(key)).AsMemory((int)position, target.Length).CopyTo(target);

        public async IAsyncEnumerable<(string Key, long SizeBytes)> ListFolderAsync(
            string folder,
            [EnumeratorCancellation] CancellationToken stop
        )
        {
            foreach (
                (string key, byte[] content) in await bucket.CallAsync(silo, () =>
                    bucket._objects.Where(each => each.Key.StartsWith(folder, StringComparison.Ordinal)).ToArray()
                )
            )
            {
                yield return (key, content.Length);
            }
        }

        public Task DeleteAsync(string key, CancellationToken stop) =>
            bucket.CallAsync(silo, () =>
                bucket.RefusesDeletions ? throw new IOException("The store is immutable.") : bucket._objects.Remove(key)
            );

        public Task<IReadOnlyList<StoredBackup>> ListAsync(CancellationToken stop) => bucket.CallAsync(silo, () => bucket.Archives);

        public async Task WriteAsync(string name, Stream content, long expectedBytes, CancellationToken stop)
        {
            await bucket.CallAsync(silo, () => bucket._begun.Add(name));
            using var copy = new MemoryStream();
            await content.CopyToAsync(copy, stop);
            byte[] bytes = copy.ToArray();
            await bucket.CallAsync(silo, () =>
                bucket._objects[name] = bucket._begun.Remove(name) ? bytes : throw new IOException("The upload was aborted.")
            );
        }

        public Task AbortAsync(string name, CancellationToken stop) => bucket.CallAsync(silo, () => bucket._begun.Remove(name));

        public async Task ReadAsync(string name, Stream output, Action<long, long> progress, CancellationToken stop) =>
            await output.WriteAsync(await DownloadAsync(name), stop);

        public Task<string> FindOwnerAsync() => Task.FromResult(Folder);

        public Task<long> SyncAsync() => bucket.CallAsync(silo, () => ++bucket._point);

        public Task<IReadOnlyList<TierPartition>> ListAsync() =>
            bucket.CallAsync<IReadOnlyList<TierPartition>>(silo, () => [.. bucket._manifests.Keys]);

        public Task<TierManifest?> ReadAsync(TierPartition partition) =>
            bucket.CallAsync(silo, () => bucket._manifests.GetValueOrDefault(partition));

        public Task WriteAsync(TierPartition partition, TierManifest manifest) =>
            bucket.CallAsync(silo, () => bucket.Store(partition, manifest));

        public Task WriteAsync(TierPartition partition, TierManifest manifest, TierDeletion deletion) =>
            bucket.CallAsync(silo, () => (bucket.Store(partition, manifest), bucket.Record(deletion)));

        public Task<string> RecordAsync(TierDeletion deletion) => bucket.CallAsync(silo, () => bucket.Record(deletion));

        public Task<IReadOnlyDictionary<string, TierDeletion>> ListDeletionsAsync() =>
            bucket.CallAsync<IReadOnlyDictionary<string, TierDeletion>>(silo, () => bucket._deletions.ToDictionary());

        public Task ForgetAsync(string name) => bucket.CallAsync(silo, () => bucket._deletions.Remove(name));

        public Task<long> FindOldestPinAsync() => Task.FromResult(long.MaxValue);

        private Task<byte[]> DownloadAsync(string key) =>
            bucket.CallAsync(silo, () => bucket._objects.GetValueOrDefault(key) ?? throw new FileNotFoundException(key));
    }
}
