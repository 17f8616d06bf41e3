using System.Net.Sockets;
using System.Runtime.InteropServices;
using StreamCoord.Log.Storage;
using StreamCoord.Partitions;
using StreamCoord.Records;
using StreamCoord.TestSupport;

namespace StreamCoord.Log.Tests;

/// <summary>Tests which batches may be sent straight from their file, without another CRC check.</summary>
public sealed class LocateTests
{
    private const int MaxBytes = 1_000_000;

    [Theory]
    [InlineData("0")]
    [InlineData("4096")]
    [InlineData("50000")]
    public async Task LocatedBatches_AreWhole_CommittedAndWithinTheSizeLimit(string indexInterval)
    {
        int seed = TestSeed.Next();
        TestContext.Current.TestOutputHelper?.WriteLine($"seed {seed}");
        var random = new Random(seed);
        await using LogHarness harness = await LogHarness.StartAsync(
            configs: [("segment.bytes", "1000000"), ("index.interval.bytes", indexInterval)]
        );
        const int Committed = 1_700;
        harness.Log.Replication.CommitLimit = new Offset(Committed);
        TestRecord[] written =
        [
            .. Enumerable.Range(0, 1_800).Select(_ => harness.Record(new string('v', random.Next(1 << random.Next(15))))),
        ];
        await Task.WhenAll(written.Chunk(2).Select(pair => harness.Log.Appends.AppendAsync(TestRecord.Batch(pair), RequiredAcks.Leader)));
        await harness.Log.Maintenance.RollAsync();

        int located = 0;
        for (int i = 0; i < 100; i++)
        {
            (int from, int maxBytes) = (random.Next(written.Length), random.Next(100_000, 400_000));
            using RecordData? data = harness.Log.Reads.TryLocate(new Offset(from), maxBytes, IsolationLevel.ReadUncommitted)?.Data;
            if (data is not null)
            {
                List<(long Offset, TestRecord Record)> read = TestRecord.Decode(await ReadAsync(data));
                Assert.Equal(from - (from % 2), read[0].Offset);
                Assert.InRange(read[^1].Offset, from, Committed - 1);
                Assert.InRange(data.Bytes.Length, 1, maxBytes);
                Assert.All(read, pair => Assert.Equal(written[pair.Offset], pair.Record));
                located++;
            }
        }

        Assert.InRange(located, 30, 100);
        await harness.Log.Files.CloseAsync();
        Assert.Equal(0, harness.Simulated.OpenFiles);
    }

    [Theory]
    [InlineData("restart")]
    [InlineData("eviction")]
    [InlineData("maintenance")]
    [InlineData("verification")]
    public async Task Batches_AreValidatedAgain_After(string cause)
    {
        await using LogHarness harness = await StartAsync();
        Assert.True(CanLocate(harness));

        await (
            cause switch
            {
                "restart" => harness.RestartAsync(),
                "eviction" => EvictAsync(harness),
                "maintenance" => harness.Log.Maintenance.MaintainAsync(),
                _ => harness.Log.Lookups.VerifyAsync(),
            }
        );

        Assert.False(CanLocate(harness));
        await harness.ReadAllAsync(maxBytes: MaxBytes);
        Assert.True(CanLocate(harness));
    }

    [Theory]
    [InlineData(0, false)]
    [InlineData(1, true)]
    public async Task ASend_ChecksThePageCacheAgain_OnlyAfterADelay(int delayMs, bool isEvictionNoticed)
    {
        await using LogHarness harness = await StartAsync();
        using RecordData data = harness.Log.Reads.TryLocate(Offset.Zero, MaxBytes, IsolationLevel.ReadUncommitted)!.Data;
        Assert.True(MemoryMarshal.TryGetMemoryManager<byte, FileRecords>(data.Bytes, out FileRecords? records));
        using var socket = new SafeSocketHandle();
        harness.Time.Advance(TimeSpan.FromMilliseconds(delayMs));

        harness.Simulated.IsCached = false;
        records.TrySend(socket, at: 0);
        harness.Simulated.IsCached = true;

        Assert.Equal(isEvictionNoticed, !CanLocate(harness));
    }

    [Fact]
    public async Task ABatchThatReturnsCorruptFromTheDisk_IsNeverLocated()
    {
        await using LogHarness harness = await StartAsync();
        Overwrite(harness, ".log", 150_000, "damage"u8);
        await EvictAsync(harness);

        using RecordData before = (await harness.Log.Reads.ReadAsync(Offset.Zero, MaxBytes)).Data;

        Assert.Single(TestRecord.Decode(before.Bytes));
        Assert.False(CanLocate(harness));
        Assert.Equal(ErrorCode.CorruptMessage, (await harness.Log.Reads.ReadAsync(new Offset(1), MaxBytes)).Error);
    }

    [Theory]
    [InlineData(0x00)]
    [InlineData(0xFF)]
    public async Task AWrongIndexEntry_LeadsToARegularRead(byte positionByte)
    {
        await using LogHarness harness = await StartAsync();
        Overwrite(harness, ".index", 12, [positionByte, positionByte]);

        Assert.Null(harness.Log.Reads.TryLocate(new Offset(1), MaxBytes, IsolationLevel.ReadUncommitted));
        Assert.Equal(2, (await harness.ReadAllAsync(1, MaxBytes)).Count);
    }

    [Fact]
    public async Task ReadCommitted_StopsAtAnOpenTransaction_AndListsAnAbortedOne()
    {
        await using LogHarness harness = await StartAsync();
        var builder = new RecordBatchBuilder
        {
            ProducerId = 7,
            ProducerEpoch = 0,
            BaseSequence = 0,
            IsTransactional = true,
        };
        await harness.Log.Appends.AppendAsync(
            TestRecord.Batch(builder, harness.Record("aborted")),
            RequiredAcks.All,
            isFromCoordinator: true
        );

        using RecordData stable = harness.Log.Reads.TryLocate(Offset.Zero, MaxBytes, IsolationLevel.ReadCommitted)!.Data;
        await harness.Log.Appends.AppendMarkerAsync(new ProducerMarker(7, 0, IsCommit: false, CoordinatorEpoch: 1));
        FetchReply ended = harness.Log.Reads.TryLocate(Offset.Zero, MaxBytes, IsolationLevel.ReadCommitted)!;
        ended.Data.Dispose();

        Assert.Equal(3, TestRecord.Decode(await ReadAsync(stable)).Count);
        Assert.Equal([new AbortedTransaction(7, new Offset(3))], ended.Aborted);
    }

    [Fact]
    public async Task LocatedBatches_SurviveAClose_ButNotATruncation()
    {
        await using LogHarness harness = await StartAsync();
        using RecordData data = harness.Log.Reads.TryLocate(Offset.Zero, MaxBytes, IsolationLevel.ReadUncommitted)!.Data;

        await harness.Log.Files.CloseAsync();
        Assert.Equal(3, TestRecord.Decode(await ReadAsync(data)).Count);

        await harness.Log.Replication.TruncateAsync(new Offset(2));
        await harness.LeadAsync();
        await harness.AppendAsync(harness.Record(new string('w', 100_000)));
        await Assert.ThrowsAsync<IOException>(() => ReadAsync(data));
    }

    private static async Task<LogHarness> StartAsync()
    {
        LogHarness harness = await LogHarness.StartAsync();
        for (int i = 0; i < 3; i++)
        {
            await harness.AppendAsync(harness.Record(new string('v', 100_000)));
        }
        return harness;
    }

    // A read of the first batch misses the cache, and its readahead reloads the others.
    private static async Task EvictAsync(LogHarness harness)
    {
        harness.Simulated.IsCached = false;
        (await harness.Log.Reads.ReadAsync(Offset.Zero, 1)).Data.Dispose();
        harness.Simulated.IsCached = true;
    }

    private static void Overwrite(LogHarness harness, string suffix, long position, ReadOnlySpan<byte> bytes)
    {
        using ILogFile file = harness.Disk.Open(harness.Simulated.Find(suffix)[0]);
        file.Write(bytes, position);
    }

    private static bool CanLocate(LogHarness harness)
    {
        using RecordData? data = harness.Log.Reads.TryLocate(Offset.Zero, MaxBytes, IsolationLevel.ReadUncommitted)?.Data;
        return data is not null;
    }

    private static async Task<byte[]> ReadAsync(RecordData data)
    {
        Assert.True(MemoryMarshal.TryGetMemoryManager<byte, FileRecords>(data.Bytes, out FileRecords? records));
        byte[] bytes = new byte[records.SizeBytes];
        await records.ReadAsync(bytes, 0);
        return bytes;
    }
}
