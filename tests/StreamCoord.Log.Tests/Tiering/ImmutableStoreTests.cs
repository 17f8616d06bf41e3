using StreamCoord.Log.Tiering;

namespace StreamCoord.Log.Tests.Tiering;

/// <summary>Claims on a store that refuses deletions.</summary>
public sealed class ImmutableStoreTests
{
    private const string Folder = "owner/";

    private readonly Store _store = new();

    [Fact]
    public async Task ARenewal_TriesFewDeletions_AndKnowsItsClaimsAfterManyRestarts()
    {
        var cluster = new Ledger();
        for (int run = 0; run < 300; run++)
        {
            _store.Deletions = 0;
            await StartSilo(cluster).ConfirmAsync(Folder);
            Assert.InRange(_store.Deletions, 0, 3);
        }

        _store.IsImmutable = false;
        await StartSilo(cluster).ConfirmAsync(Folder);
        Assert.Single(_store.Keys);
    }

    [Fact]
    public async Task ATakeOver_Succeeds_AndStopsTheOtherCluster_AlsoOneThatIsAhead()
    {
        var original = new Ledger();
        await StartSilo(original).ConfirmAsync(Folder);
        Ledger copy = original with { };
        for (int run = 0; run < 10; run++)
        {
            await StartSilo(original).ConfirmAsync(Folder);
        }

        foreach ((Ledger taker, Ledger other) in ((Ledger, Ledger)[])[(copy, original), (original, copy), (copy, original)])
        {
            await Assert.ThrowsAsync<StoreOwnedException>(() => StartSilo(taker).ConfirmAsync(Folder));
            await StartSilo(taker).TakeOverAsync(Folder);

            await Assert.ThrowsAsync<StoreOwnedException>(() => StartSilo(other).ConfirmAsync(Folder));
            Assert.True(await StartSilo(taker).ConfirmAsync(Folder));
        }
    }

    [Fact]
    public async Task AClaimWithALowNumber_Counts_OnceItsClusterHasDeletedTheOthers()
    {
        var cluster = new Ledger();
        await StartSilo(cluster).ConfirmAsync(Folder);
        await StartSilo(cluster).ConfirmAsync(Folder);

        _store.Keys.Clear();
        _store.Keys.Add($"{Folder}0000000001-abc");

        await Assert.ThrowsAsync<StoreOwnedException>(() => StartSilo(cluster).ConfirmAsync(Folder));
    }

    private StoreClaim StartSilo(Ledger cluster) => new(_store, cluster, TimeProvider.System, "The target", "a test");

    private sealed record Ledger : IClaimLedger
    {
        private Claims _claims = Claims.None;

        public Task<Claims> ReadAsync() => Task.FromResult(_claims);

        public Task<bool> TryWriteAsync(Claims claims) => Task.FromResult((_claims = claims) is not null);
    }

    private sealed class Store : IObjectStore
    {
        public SortedSet<string> Keys { get; } = new(StringComparer.Ordinal);

        public bool IsImmutable { get; set; } = true;

        public int Deletions { get; set; }

        public Task PutAsync(string key, ArraySegment<byte> content, CancellationToken stop) => Task.FromResult(Keys.Add(key));

        public Task GetAsync(string key, long position, Memory<byte> target, CancellationToken stop) => Task.CompletedTask;

        public IAsyncEnumerable<(string Key, long SizeBytes)> ListFolderAsync(string folder, CancellationToken stop) =>
            Keys.Select(key => (key, 0L)).ToAsyncEnumerable();

        public Task DeleteAsync(string key, CancellationToken stop)
        {
            Deletions++;
            return IsImmutable ? Task.FromException(new IOException("The store is immutable.")) : Task.FromResult(Keys.Remove(key));
        }
    }
}
