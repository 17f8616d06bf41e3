using System.Formats.Tar;
using System.Text;
using StreamCoord.Grains.Backups;
using StreamCoord.Silo.Backups;
using StreamCoord.TestSupport;

namespace StreamCoord.Silo.Tests.Backups;

public sealed class BackupReaderTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    public void Dispose() => _directory.Dispose();

    [Fact, RunsIn(TestTier.Soak)]
    public async Task AnyChangedByte_IsFound_OrChangesNoFile()
    {
        byte[] archive = await SampleArchive.BuildAsync(20);
        string intact = (await ExtractAsync(archive))!;
        Assert.Contains("/state", intact, StringComparison.Ordinal);
        foreach (int at in Enumerable.Range(0, archive.Length).Where(at => archive[at] != 0 || at % 16 == 0))
        {
            byte[] changed = [.. archive];
            changed[at] ^= (byte)(1 << (at % 8));
            Assert.True((await ExtractAsync(changed) ?? intact) == intact, $"A change of byte {at} was not found.");
        }
    }

    [Fact]
    public async Task AnArchiveWithoutChecksum_IsCheckedByItsBatchesAndManifest()
    {
        byte[] archive = await SampleArchive.BuildAsync(2_000);
        byte[] plain = await RepackAsync(archive, without: "nothing");
        Assert.Null(await FindProblemAsync(plain));
        Assert.Equal("Files of partition 0 of topic 'orders' are missing.", await FindProblemAsync(await RepackAsync(archive, "state")));
        plain[2_500] ^= 1;
        Assert.StartsWith("The batch at offset 0 in 'logs/", await FindProblemAsync(plain), StringComparison.Ordinal);
    }

    [Fact]
    public async Task AMissingSegment_IsFound()
    {
        byte[] archive = await SampleArchive.BuildAsync(20);
        Assert.Equal("Its files do not match its checksum.", await FindProblemAsync(archive[(4 * 512)..]));
    }

    [Fact]
    public async Task ANewerFormat_IsNotCalledDamaged()
    {
        byte[] archive = await SampleArchive.BuildAsync(20, version: BackupManifest.NewestVersion + 1);
        IOException refusal = await Assert.ThrowsAsync<IOException>(() => FindProblemAsync(archive));
        Assert.Contains("has version 4", refusal.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData('x', 0, "A tar header declares 2000000000 bytes of attributes")]
    [InlineData('g', 0, "A tar header declares 2000000000 bytes of attributes")]
    [InlineData('L', 0, "A tar header declares 2000000000 bytes of attributes")]
    [InlineData('K', 0, "A tar header declares 2000000000 bytes of attributes")]
    [InlineData('L', 2, "A tar header declares 2000000000 bytes of attributes")]
    [InlineData('x', 4, "A tar header declares 2000000000 bytes of attributes")]
    [InlineData('0', 0, "of the 2000000000 bytes that 'restore.json' declares")]
    public async Task ADeclaredSize_IsNotAllocated(char type, int blocksBefore, string expected)
    {
        byte[] header = new byte[512];
        "restore.json"u8.CopyTo(header);
        Encoding.ASCII.GetBytes(Convert.ToString(2_000_000_000, 8)).CopyTo(header, 124);
        "        "u8.CopyTo(header.AsSpan(148));
        header[156] = (byte)type;
        "ustar\000"u8.CopyTo(header.AsSpan(257));
        Encoding.ASCII.GetBytes($"{Convert.ToString(header.Sum(value => value), 8).PadLeft(6, '0')}\0").CopyTo(header, 148);
        byte[] before = (await SampleArchive.BuildAsync(20))[..(blocksBefore * 512)];

        Assert.Contains(expected, await FindProblemAsync([.. before, .. header, .. new byte[1024]]), StringComparison.Ordinal);
    }

    private static async Task<byte[]> RepackAsync(byte[] archive, string without)
    {
        using var repacked = new MemoryStream();
        await using (var writer = new TarWriter(repacked))
        {
            await using var reader = new TarReader(new MemoryStream(archive));
            while (await reader.GetNextEntryAsync(copyData: true, Cancelled) is { } entry)
            {
                if (!entry.Name.EndsWith(without, StringComparison.Ordinal))
                {
                    await writer.WriteEntryAsync(new PaxTarEntry(entry.EntryType, entry.Name) { DataStream = entry.DataStream }, Cancelled);
                }
            }
        }
        return repacked.ToArray();
    }

    private Task<string?> FindProblemAsync(byte[] archive) => new BackupReader(Store(archive), "a.tar").FindProblemAsync(Cancelled);

    // Returns all names and contents, or null if the archive is refused.
    private async Task<string?> ExtractAsync(byte[] archive)
    {
        var files = new StringBuilder();
        var reader = new BackupReader(Store(archive), "a.tar")
        {
            Extract = (name, content) => files.Append(name).Append(Convert.ToHexString(content.Span)),
        };
        try
        {
            BackupContents contents = await reader.ReadAsync(Cancelled);
            return contents.Damage is null ? files + Convert.ToHexString(contents.Manifest.Span) : null;
        }
        catch (InvalidDataException)
        {
            return null;
        }
    }

    private DirectoryStore Store(byte[] archive)
    {
        File.WriteAllBytes(_directory.Combine("a.tar"), archive);
        return new DirectoryStore(_directory.Path);
    }
}
