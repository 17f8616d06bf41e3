using StreamCoord.Grains.Backups;
using StreamCoord.Grains.Encryption;
using StreamCoord.Log.Tiering;
using StreamCoord.Silo.Backups;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;
using static StreamCoord.Silo.Tests.Backups.TestStores;

namespace StreamCoord.Silo.Tests.Backups;

[RunsIn(TestTier.Fast)]
public sealed class EncryptedStoreTests : IDisposable
{
    private const string Marked = "c/1.enc.batches";
    private const int TwoChunks = 2 * ChunkCipher.ChunkBytes;

    private readonly TemporaryDirectory _directory = new();
    private readonly EncryptionKey _key = EncryptionKey.Generate();
    private readonly DirectoryStore _bare;
    private readonly EncryptedStore _store;

    public EncryptedStoreTests()
    {
        _bare = new DirectoryStore(_directory.Path);
        _store = Encrypt(_bare, _key);
    }

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public void Dispose() => _directory.Dispose();

    [Fact, RunsIn(TestTier.Gate)]
    public async Task PythonsCryptography_ReadsAndWritesTheFormat()
    {
        string python = Prerequisite.FromCondaForge("cryptography", "python");
        Assert.SkipUnless(python.Contains("/cryptography/", StringComparison.Ordinal), "Install micromamba, and run tests/install.sh.");
        byte[][] contents = [.. ((int[])[0, 1, 16_383, 16_384, 16_385, TwoChunks, 5_000_000]).Select(Bytes)];
        foreach (byte[] content in contents)
        {
            await _store.PutAsync($"c/{content.Length}.enc.ü", content, Stop);
            await _store.WriteAsync($"{content.Length}.tar", new MemoryStream(content), 0, Stop);
        }

        string script = RepositoryFiles.PathOf("tests/StreamCoord.Silo.Tests/Backups/second_implementation.py");
        await SystemTool.RunWithInputAsync(KeyRing.LineOf(_key), python, script, _directory.Path);

        foreach (byte[] content in contents)
        {
            Array.Reverse(content);
            Assert.Equal(content, await GetAsync(_store, $"c/{content.Length}.enc.ü", 0, content.Length));
            Assert.Equal(content, await DownloadAsync(_store, $"{content.Length}.tar"));
        }
    }

    [Fact]
    public async Task AChangedOrTruncatedObject_IsDamage_AlsoAfterItWasRead()
    {
        await _store.PutAsync(Marked, Bytes(TwoChunks), Stop);
        await GetAsync(_store, Marked, 1, 1);

        foreach (byte[] damaged in Damage(await DownloadAsync(_bare, Marked)))
        {
            await File.WriteAllBytesAsync(_directory.Combine(Marked), damaged, Stop);
            await AssertDamagedAsync(_store, Marked);
        }
    }

    [Fact]
    public async Task AChangedOrTruncatedArchive_IsDamage()
    {
        await _store.WriteAsync("a.tar", new MemoryStream(await SampleArchive.BuildAsync(TwoChunks)), 0, Stop);
        Assert.Null(await new BackupReader(_store, "a.tar").FindProblemAsync(Stop));
        byte[] stored = await DownloadAsync(_bare, "a.tar");

        foreach (byte[] damaged in Damage(stored).Append([.. stored, 0]))
        {
            await File.WriteAllBytesAsync(_directory.Combine("a.tar"), damaged, Stop);
            Assert.NotNull(await new BackupReader(_store, "a.tar").FindProblemAsync(Stop));
        }
    }

    [Fact]
    public async Task NeitherAnotherObjectNorAPlainOne_PassesForAnEncryptedOne()
    {
        await _store.PutAsync("c/2.enc.batches", Bytes(TwoChunks), Stop);
        foreach (byte[] planted in (byte[][])[await DownloadAsync(_bare, "c/2.enc.batches"), Bytes(TwoChunks)])
        {
            await _bare.PutAsync(Marked, planted, Stop);
            await AssertDamagedAsync(_store, Marked);
        }
    }

    [Fact]
    public async Task AWrongOrMissingKey_IsNotDamage_UntilTheKeyIsAbandoned()
    {
        await _store.PutAsync(Marked, Bytes(TwoChunks), Stop);
        await _store.WriteAsync("a.tar", new MemoryStream(Bytes(3 << 20)), 0, Stop);

        foreach (EncryptedStore other in (EncryptedStore[])[Encrypt(_bare), Encrypt(_bare, EncryptionKey.Generate())])
        {
            Assert.Contains(_key.Id, (await Assert.ThrowsAsync<MissingKeyException>(() => GetAsync(other, Marked, 0, 1))).Message);
            await Assert.ThrowsAsync<MissingKeyException>(() => new BackupReader(other, "a.tar").FindProblemAsync(Stop));
        }
        await AssertDamagedAsync(new EncryptedStore(_bare, new FixedKeys(new([], [_key.Id]))), Marked);
    }

    [Theory]
    [InlineData(5)]
    [InlineData(TwoChunks)]
    public async Task PlainData_AndThatOfAnEarlierKey_StayReadable(int sizeBytes)
    {
        (byte[] content, EncryptedStore rotated) = (Bytes(sizeBytes), Encrypt(_bare, _key, EncryptionKey.Generate()));
        await _bare.PutAsync("c/plain", content, Stop);
        await _store.PutAsync(Marked, content, Stop);

        Assert.Equal(content, await DownloadAsync(rotated, "c/plain"));
        Assert.Equal(content[1..], await GetAsync(rotated, "c/plain", 1, sizeBytes - 1));
        Assert.Equal(content[1..], await GetAsync(rotated, Marked, 1, sizeBytes - 1));
    }

    [Fact]
    public async Task ARepeatedUpload_HasANewSalt_WhichOtherReadersFollow()
    {
        byte[] content = Bytes(TwoChunks);
        await _store.PutAsync(Marked, content, Stop);
        await GetAsync(_store, Marked, 1, 1);
        byte[] first = await DownloadAsync(_bare, Marked);

        await Encrypt(_bare, _key).PutAsync(Marked, content, Stop);

        Assert.NotEqual(first, await DownloadAsync(_bare, Marked));
        Assert.Equal(content[1..9], await GetAsync(_store, Marked, 1, 8));
    }

    private static async Task AssertDamagedAsync(EncryptedStore store, string key) =>
        Assert.True((await Assert.ThrowsAsync<TierException>(() => GetAsync(store, key, 1, TwoChunks - 1))).IsDamage);

    // Changes or cuts at each byte of the header and at the edges of the chunks, and swaps two chunks.
    private static IEnumerable<byte[]> Damage(byte[] stored)
    {
        const int First = Envelope.SizeBytes;
        const int Second = First + ChunkCipher.SealedChunkBytes;
        const int Third = Second + ChunkCipher.SealedChunkBytes;
        foreach (int at in Enumerable.Range(0, First).Concat([First, Second - 1, Second, Third - 1, Third, stored.Length - 1]))
        {
            yield return [.. stored[..at], (byte)(stored[at] ^ 1), .. stored[(at + 1)..]];
            yield return stored[..at];
        }
        yield return [.. stored[..First], .. stored[Second..Third], .. stored[First..Second], .. stored[Third..]];
    }
}
