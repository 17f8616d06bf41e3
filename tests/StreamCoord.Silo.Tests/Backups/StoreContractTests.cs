using System.IO.Pipelines;
using StreamCoord.Grains.Backups;
using StreamCoord.Log.Tiering;
using static StreamCoord.Silo.Tests.Backups.TestStores;

namespace StreamCoord.Silo.Tests.Backups;

/// <summary>What the tier, tables and backups expect of every store.</summary>
public sealed class StoreContractTests(TestStores stores) : IClassFixture<TestStores>
{
    // More than a part or a block.
    private const int LargeBytes = 9 << 20;

    private static readonly string Archive = new StoredBackup("our cluster", 1, DateTimeOffset.UnixEpoch).Name;

    public static TheoryData<string> Kinds => ["directory", "s3", "azure", "encrypted directory"];

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Theory, MemberData(nameof(Kinds))]
    public async Task AnObject_IsReadInRanges_UpToItsEnd(string kind)
    {
        IBackupStore store = await stores.OpenAsync(kind);
        foreach (int size in (int[])[1, 16_383, 16_384, 16_385, 100_000, LargeBytes])
        {
            (string key, byte[] around) = ($"c/{size}.{store.KeyMark}batches", Bytes(size + 2));
            await store.PutAsync(key, new(around, 1, size), Stop);

            foreach ((int position, int count) in ((int, int)[])[(0, size), (0, 1), (size - 1, 1), (size / 3, (size / 2) + 1)])
            {
                byte[] read = await GetAsync(store, key, position, count);
                Assert.True(around.AsSpan(1 + position, count).SequenceEqual(read), $"{count} bytes at {position} of {size}");
            }
            foreach (int position in (int[])[size - 1, size + 1])
            {
                Assert.True((await Assert.ThrowsAsync<TierException>(() => GetAsync(store, key, position, 2))).IsDamage);
            }
        }
    }

    [Theory, MemberData(nameof(Kinds))]
    public async Task AFolder_ListsWhatIsBelowIt_AndUploadsAndDeletionsCanBeRepeated(string kind)
    {
        IBackupStore store = await stores.OpenAsync(kind);
        Assert.Empty(await ListAsync(""));
        foreach (string key in (string[])["c/cluster", "c/p/1", "c/p/1", "c/p/2", "c/p/q/3", "c/pp/4"])
        {
            await store.PutAsync(key, Bytes(10), Stop);
        }

        await store.DeleteAsync("c/p/2", Stop);
        await store.DeleteAsync("c/p/2", Stop);

        Assert.Equal(["c/p/1", "c/p/q/3"], await ListAsync("c/p/"));
        Assert.Equal(4, (await ListAsync("")).Count);
        await Assert.ThrowsAsync<FileNotFoundException>(() => GetAsync(store, "c/p/2", 0, 1));

        ValueTask<List<string>> ListAsync(string folder) => store.ListFolderAsync(folder, Stop).Select(each => each.Key).ToListAsync(Stop);
    }

    [Theory, MemberData(nameof(Kinds))]
    public async Task ACompleteArchive_SurvivesAnAbort(string kind)
    {
        (IBackupStore store, byte[] content) = (await stores.OpenAsync(kind), Bytes(LargeBytes));
        await store.AbortAsync(Archive, Stop);
        await store.WriteAsync(Archive, new MemoryStream(content), 0, Stop);

        await store.AbortAsync(Archive, Stop);

        StoredBackup listed = Assert.Single(await store.ListAsync(Stop));
        using var read = new MemoryStream();
        (long, long) progress = default;
        await store.ReadAsync(listed.Name, read, (copied, size) => progress = (copied, size), Stop);
        Assert.True(content.SequenceEqual(read.ToArray()));
        Assert.Equal((listed.SizeBytes, listed.SizeBytes), progress);
        await store.DeleteAsync(Archive, Stop);
        Assert.Empty(await store.ListAsync(Stop));
        await Assert.ThrowsAnyAsync<IOException>(() => DownloadAsync(store, Archive));
    }

    [Theory, MemberData(nameof(Kinds))]
    public async Task AnAbort_FencesARunningWrite(string kind)
    {
        (IBackupStore store, var pipe) = (await stores.OpenAsync(kind), new Pipe());
        Task writing = store.WriteAsync(Archive, pipe.Reader.AsStream(), 0, Stop);
        await pipe.Writer.WriteAsync(Bytes(LargeBytes), Stop);
        Assert.Empty(await store.ListAsync(Stop));

        await store.AbortAsync(Archive, Stop);
        await pipe.Writer.CompleteAsync();

        await Assert.ThrowsAnyAsync<IOException>(() => writing);
        Assert.Empty(await store.ListFolderAsync("", Stop).ToListAsync(Stop));
    }

    [Theory, MemberData(nameof(Kinds))]
    public async Task AnArchiveWhoseSourceFails_NeverAppears(string kind)
    {
        (IBackupStore store, var pipe) = (await stores.OpenAsync(kind), new Pipe());
        Task writing = store.WriteAsync(Archive, pipe.Reader.AsStream(), 0, Stop);
        await pipe.Writer.WriteAsync(Bytes(200_000), Stop);

        await pipe.Writer.CompleteAsync(new InvalidOperationException());

        await Assert.ThrowsAsync<InvalidOperationException>(() => writing);
        Assert.Empty(await store.ListAsync(Stop));
    }
}
