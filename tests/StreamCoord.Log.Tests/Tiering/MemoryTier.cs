using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using StreamCoord.Log.Tiering;

namespace StreamCoord.Log.Tests.Tiering;

/// <summary>A bucket and a catalog in memory. Each silo has its own link to them, which a test can break or hold at any step.</summary>
internal sealed class MemoryTier
{
    private long _point;
    private int _gets;

    public ConcurrentDictionary<string, byte[]> Objects { get; } = new();

    public ConcurrentDictionary<TierPartition, TierManifest> Manifests { get; } = new();

    public long OldestPin { get; set; } = long.MaxValue;

    public int Gets => _gets;

    public long NextPoint() => Interlocked.Increment(ref _point);

    internal sealed class Link(MemoryTier shared, string owner) : IObjectStore, ITierCatalog
    {
        /// <summary>Runs before each request takes effect, and again before it returns.</summary>
        public Func<Task> AtStep { get; set; } = () => Task.CompletedTask;

        public bool IsBucketDown { get; set; }

        public Task PutAsync(string key, ArraySegment<byte> content, CancellationToken stop) =>
            InBucketAsync(() => Assert.True(shared.Objects.TryAdd(key, [.. content])));

        public Task GetAsync(string key, long position, Memory<byte> target, CancellationToken stop) =>
            InBucketAsync(() =>
            {
                Interlocked.Increment(ref shared._gets);
                (shared.Objects.GetValueOrDefault(key) ?? throw new FileNotFoundException())
                    .AsMemory((int)position, target.Length)
                    .CopyTo(target);
            });

        public async IAsyncEnumerable<(string Key, long SizeBytes)> ListFolderAsync(
            string folder,
            [EnumeratorCancellation] CancellationToken stop
        )
        {
            KeyValuePair<string, byte[]>[] all = [];
            await InBucketAsync(() => all = shared.Objects.ToArray());
            foreach (
                (string key, byte[] content) in all.Where(each => each.Key.StartsWith(folder, StringComparison.Ordinal))
                    .OrderBy(each => each.Key)
            )
            {
                yield return (key, content.Length);
            }
        }

        public Task DeleteAsync(string key, CancellationToken stop) => InBucketAsync(() => shared.Objects.TryRemove(key, out _));

        public Task<string> FindOwnerAsync() => Task.FromResult(owner);

        public Task<long> SyncAsync() => Task.FromResult(shared.NextPoint());

        public Task<IReadOnlyList<TierPartition>> ListAsync() => Task.FromResult<IReadOnlyList<TierPartition>>([.. shared.Manifests.Keys]);

        public Task<TierManifest?> ReadAsync(TierPartition partition) => Task.FromResult(shared.Manifests.GetValueOrDefault(partition));

        public Task WriteAsync(TierPartition partition, TierManifest manifest) =>
            StepAsync(() =>
                shared.Manifests.AddOrUpdate(partition, manifest, (_, stored) =>
                    stored.Version + 1 == manifest.Version
                        ? TierManifest.Parse(manifest.ToBytes())
                        : throw new TierException("Bad version.")
                )
            );

        public Task<long> FindOldestPinAsync() => Task.FromResult(shared.OldestPin);

        private Task InBucketAsync(Action effect) => StepAsync(IsBucketDown ? () => throw new IOException("The bucket is down.") : effect);

        private async Task StepAsync(Action effect)
        {
            await AtStep();
            effect();
            await AtStep();
        }
    }
}
