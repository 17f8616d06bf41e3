using Microsoft.Extensions.Logging.Abstractions;
using StreamCoord.Log.Scrubbing;
using StreamCoord.Log.Segments;
using StreamCoord.Partitions;
using StreamCoord.Records;
using StreamCoord.TestSupport.Disk;

namespace StreamCoord.Log.Tests.Faults;

/// <summary>Flips bits that no CRC covers, while the silo is stopped.</summary>
public sealed class FlippedHeaderTests
{
    public static TheoryData<string> Logs => ["plain", "one batch", "compacted", "copy of a compacted log"];

    [Theory, MemberData(nameof(Logs))]
    public Task ALowBitOfAField_IsReportedAndRepaired_AndMovesNoRecord(string kind) =>
        CheckAsync(kind, [56, 57, 59, 80, 88, 109, 120, 124, 128, 136]);

    [Theory, MemberData(nameof(Logs)), RunsIn(TestTier.Soak)]
    public Task AnyBitOfAHeader_IsReportedAndRepaired_AndMovesNoRecord(string kind) =>
        CheckAsync(kind, [.. Enumerable.Range(0, 8 * BatchLayout.HeaderSizeBytes)]);

    [Theory]
    [InlineData("delete")]
    [InlineData("compact")]
    public async Task AnyByteOfAnIndex_MisleadsNeitherReadsNorRetentionNorTruncation(string policy)
    {
        (string, string)[] configs = [("cleanup.policy", policy), ("index.interval.bytes", "1")];
        await using LogHarness whole = await LogHarness.StartAsync(configs: configs);
        await FillAsync(whole, "abbc");
        await whole.Log.Maintenance.RollAsync();
        await whole.Log.Maintenance.MaintainAsync();
        List<(long Offset, TestRecord Record)> records = await whole.ReadAllAsync();
        string path = whole.Simulated.Find(".index")[0];

        for (int position = 8; position < whole.Simulated.Read(path).Length; position++)
        {
            SimulatedDisk disk = whole.Simulated.Copy();
            disk.FlipBit(path, position, bit: 0);
            await using LogHarness log = await LogHarness.StartAsync(disk, configs: configs);
            await log.Log.Maintenance.MaintainAsync();
            Assert.Equal(records, await log.ReadAllAsync());
            await log.Log.Replication.TruncateAsync(new Offset(3));
            Assert.Equal(records[..^1], await log.ReadAllAsync());
            Assert.Null(log.Log.Health.DamagedFrom);
        }
    }

    [Theory]
    [InlineData(0, null)]
    [InlineData(1, null)]
    [InlineData(0, 3L)]
    [InlineData(1, 3L)]
    public void AChangedVersion_OfTheStateFile_IsDamage(int bit, long? remoteStart)
    {
        var state = new LogState(new(5), Offset.Zero, Offset.Zero, [new(new(1), new(9))])
        {
            RemoteStart = remoteStart is { } start ? new(start) : null,
        };
        byte[] bytes = state.ToBytes();
        bytes[5] ^= (byte)(1 << bit);

        Assert.Null(LogState.TryParse(bytes));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task AQuietLog_ThatAnEarlierReleaseHasCompacted_GetsAnchors(int failedPasses)
    {
        await using LogHarness log = await MakeAsync("compacted");
        await log.Log.Files.CloseAsync();
        string path = log.Simulated.Find(".index")[0];
        byte[] anchored = log.Simulated.Read(path);
        int headerBytes = anchored.Length % SegmentIndex.EntrySizeBytes;
        log.Simulated.Overwrite(path, [.. anchored[..headerBytes], .. anchored[^SegmentIndex.EntrySizeBytes..]]);
        await log.RestartAsync();

        log.Simulated.FlushFailures = failedPasses;
        for (int pass = 0; pass <= failedPasses; pass++)
        {
            await log.Log.Maintenance.MaintainAsync();
        }

        Assert.Equal(anchored, log.Simulated.Read(path));
    }

    [Fact]
    public async Task ATruncationAfterAFailedWrite_KeepsTheOffsetOfADamagedLastBatch()
    {
        await using LogHarness log = await MakeAsync("one batch");
        log.Log.Settings.IsOnlyReplica = true;
        log.Simulated.FlipBit(log.Simulated.Find(".log")[0], position: 7, bit: 3);

        await log.Log.Replication.TruncateAsync(new Offset(1));

        Assert.Equal((new Offset(1), Offset.Zero), (log.Log.EndOffset, log.Log.Health.DamagedFrom));
    }

    private static async Task FillAsync(LogHarness harness, string keys)
    {
        foreach ((int index, char key) in keys.Index())
        {
            await harness.AppendAsync(harness.Record($"value {index}", $"{key}"));
        }
    }

    private static async Task<LogHarness> MakeAsync(string kind)
    {
        if (kind is "plain" or "one batch")
        {
            LogHarness plain = await LogHarness.StartAsync();
            await FillAsync(plain, kind == "plain" ? "abcd" : "a");
            return plain;
        }
        if (kind == "compacted")
        {
            LogHarness compacted = await LogHarness.StartAsync(configs: ("cleanup.policy", "compact"));
            await FillAsync(compacted, "a.........b...cde....");
            await compacted.Log.Maintenance.RollAsync();
            await compacted.Log.Maintenance.CompactAsync();
            await FillAsync(compacted, "f");
            return compacted;
        }
        await using LogHarness leader = await MakeAsync("compacted");
        LogHarness follower = await LogHarness.StartAsync(configs: ("cleanup.policy", "compact"));
        foreach (ReplicaBatch batch in await leader.ReadBatchesAsync(Offset.Zero))
        {
            await follower.Log.Follower.FollowAsync(new() { Batches = batch.Bytes, MustFlush = true });
        }
        return follower;
    }

    private static async Task CheckAsync(string kind, int[] bits)
    {
        await using LogHarness whole = await MakeAsync(kind);
        await whole.Log.Files.CloseAsync();
        foreach (string path in whole.Simulated.Find(".log"))
        {
            byte[] bytes = whole.Simulated.Read(path);
            for (int at = 0; BatchHeader.TryRead(bytes.AsSpan(at), out BatchHeader header); at += header.SizeBytes)
            {
                foreach (int bit in bits)
                {
                    SimulatedDisk disk = whole.Simulated.Copy();
                    disk.FlipBit(path, at + (bit / 8), bit % 8);
                    // Of the first two batches, nothing shows which has the wrong epoch. A log's only batch may have any that was issued.
                    bool isAmbiguous = bit == 120 && kind is not "compacted" && at <= header.SizeBytes + 1;
                    Exception? failure = await Record.ExceptionAsync(() => CheckAsync(whole, disk, header.BaseOffset, isAmbiguous));
                    Assert.True(failure is null, $"Bit {bit % 8} of byte {bit / 8} at offset {header.BaseOffset}: {failure}");
                }
            }
        }
    }

    private static async Task CheckAsync(LogHarness whole, SimulatedDisk disk, Offset damaged, bool isAmbiguous)
    {
        await using var logs = new LogManager(disk, whole.Root, whole.Options, whole.Time, NullLogger<LogManager>.Instance);
        PartitionLog log = logs.Get(LogHarness.Topic, 0, whole.Config);
        await log.Replication.RecoverCheckedAsync(_ => whole.Log.LastEpoch);
        await log.Files.CloseAsync();
        List<(long Offset, TestRecord Record)> records = await whole.ReadAllAsync();

        List<(long Offset, TestRecord Record)> read = [];
        for (Offset from = Offset.Zero; from < log.EndOffset; from += 1)
        {
            using RecordData data = (await log.Reads.ReadAsync(from, maxBytes: 10_000)).Data;
            read.AddRange(TestRecord.Decode(data.Bytes));
        }
        Assert.Equal(whole.Log.EndOffset, log.EndOffset);
        Assert.Empty(read.Except(records));
        if (isAmbiguous)
        {
            return;
        }
        Assert.Equal([damaged.Value], records.Except(read).Select(each => each.Offset));
        Assert.Contains((await log.Lookups.VerifyAsync()).Damage, range => range.From <= damaged && damaged < range.To);
        Assert.NotNull(log.Health.DamagedFrom);

        CopyReader copy = async (from, maxBytes) => (await whole.Log.Reads.ReadForReplicaAsync(from, maxBytes)).Data;
        await new LogScrubber(log, [copy], _ => Task.CompletedTask).ScrubSegmentAsync(damaged);
        Assert.All(disk.Find(".log"), path => Assert.Equal(whole.Simulated.Read(path), disk.Read(path)));
        Assert.Empty((await log.Lookups.VerifyAsync()).Damage);
        Assert.Null(log.Health.DamagedFrom);
    }
}
