using StreamCoord.Log.Scrubbing;
using StreamCoord.Partitions;

namespace StreamCoord.Log.Tests;

public sealed class ScrubTests
{
    /// <summary>Every byte of a batch in the middle, also those that its checksum does not cover.</summary>
    [Fact]
    public async Task AChangedByte_IsRepairedFromACopy()
    {
        await using LogHarness log = await FillAsync(),
            copy = await FillAsync();
        string segment = Assert.Single(log.Simulated.Find(".log"));
        byte[] whole = log.Simulated.Read(segment);
        var scrubber = new LogScrubber(
            log.Log,
            [
                (_, _) => Task.FromResult<RecordData?>(null),
                async (from, maxBytes) => (await copy.Log.Reads.ReadForReplicaAsync(from, maxBytes)).Data,
            ],
            _ => Task.CompletedTask
        );

        for (int position = whole.Length / 3; position < 2 * whole.Length / 3; position++)
        {
            log.Simulated.FlipBit(segment, position, bit: 1);
            await scrubber.ScrubSegmentAsync(Offset.Zero);
            Assert.True(
                whole.AsSpan().SequenceEqual(log.Simulated.Read(segment)),
                $"Byte {position - (whole.Length / 3)} is not repaired."
            );
        }

        Assert.Null(log.Log.Health.DamagedFrom);
        Assert.Equal(3, (await log.ReadAllAsync()).Count);
    }

    /// <summary>Otherwise no follower could get the last batch, and the partition would refuse writes.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [InlineData(false, true)]
    public async Task AWrongLength_IsRepairedFromAShorterCopy_IfTheRestIsIntact(bool isRestDamaged, bool hasTwoWrongBits = false)
    {
        await using LogHarness log = await FillAsync(),
            copy = await FillAsync();
        await copy.Log.Replication.TruncateAsync(new Offset(2));
        string segment = Assert.Single(log.Simulated.Find(".log"));
        byte[] whole = log.Simulated.Read(segment);
        log.Simulated.FlipBit(segment, (whole.Length / 3) + 11, bit: 2);
        if (hasTwoWrongBits)
        {
            // The scan then cannot find the batch's end by itself.
            log.Simulated.FlipBit(segment, (whole.Length / 3) + 11, bit: 1);
        }
        if (isRestDamaged)
        {
            log.Simulated.FlipBit(segment, whole.Length - 3, bit: 2);
        }
        byte[] damaged = log.Simulated.Read(segment);
        CopyReader reader = async (from, maxBytes) => (await copy.Log.Reads.ReadForReplicaAsync(from, maxBytes)).Data;

        await new LogScrubber(log.Log, [reader], _ => Task.CompletedTask).ScrubSegmentAsync(Offset.Zero);

        Assert.Equal(isRestDamaged ? damaged : whole, log.Simulated.Read(segment));
        Assert.Equal(isRestDamaged ? new Offset(1) : null, log.Log.Health.DamagedFrom);
    }

    [Fact]
    public async Task WithoutACopy_DamageIsReported_AndLeftInPlace()
    {
        await using LogHarness log = await FillAsync();
        string segment = Assert.Single(log.Simulated.Find(".log"));
        log.Simulated.FlipBit(segment, log.Simulated.Read(segment).AsSpan().IndexOf("second"u8), bit: 1);
        (byte[] damaged, long pacedBytes) = (log.Simulated.Read(segment), 0);

        await new LogScrubber(log.Log, [], sizeBytes => Task.FromResult(pacedBytes += sizeBytes)).ScrubSegmentAsync(Offset.Zero);

        Assert.Equal(new Offset(1), log.Log.Health.DamagedFrom);
        Assert.Equal(damaged, log.Simulated.Read(segment));
        Assert.True(pacedBytes > 0);
    }

    [Fact]
    public async Task AChangedByte_DoesNotHideALaterBatch()
    {
        await using LogHarness log = await FillAsync();
        string segment = Assert.Single(log.Simulated.Find(".log"));

        foreach (
            (int position, int bit) in Enumerable.Range(0, 8 * log.Simulated.Read(segment).Length / 3).Select(each => Math.DivRem(each, 8))
        )
        {
            log.Simulated.FlipBit(segment, position, bit);
            ReplicaRead read = await log.Log.Reads.ReadForReplicaAsync(new Offset(2), maxBytes: 1_000);
            read.Data.Dispose();
            // After a wrong length, the next batch is found only at an entry of the index.
            Assert.True(read.Batches.Count == 1 || position is >= 8 and < 12, $"Bit {bit} of byte {position} hides it: {read.Damage}");
            log.Simulated.FlipBit(segment, position, bit);
        }
    }

    [Fact]
    public async Task ARaisedOffset_InACompactedLog_IsDamageAndNoGap()
    {
        await using LogHarness log = await LogHarness.StartAsync(configs: ("cleanup.policy", "compact"));
        foreach (int number in Enumerable.Range(0, 8))
        {
            await log.AppendAsync(log.Record("value", $"{number}"));
        }

        // The last byte of the first batch's offset.
        log.Simulated.FlipBit(Assert.Single(log.Simulated.Find(".log")), position: 7, bit: 2);

        DamagedRange? damage = (await log.Log.Reads.ReadForReplicaAsync(Offset.Zero, maxBytes: 1_000)).Damage;
        Assert.Equal((Offset.Zero, new Offset(1)), (damage?.From, damage?.To));
        Assert.Equal(7, (await log.ReadAllAsync(from: 1)).Count);
    }

    [Fact]
    public async Task ASavedTail_OutlastsItsTruncation_AndASecondSave()
    {
        await using LogHarness log = await FillAsync();
        byte[] whole = log.Simulated.Read(Assert.Single(log.Simulated.Find(".log")));

        string path = await log.Log.Follower.SaveTailAsync(new Offset(1), new LeaderEpoch(100_000));
        await log.Log.Replication.TruncateAsync(new Offset(2));
        await log.Log.Follower.SaveTailAsync(new Offset(1), new LeaderEpoch(100_000));
        await log.CrashAsync(new Random(1));
        await log.Manager.CheckSpaceAsync();

        Assert.Equal(whole[(whole.Length / 3)..], log.Simulated.Read(path));
        Assert.Equal(1, log.Manager.Discarded.FileCount);
    }

    [Fact]
    public async Task AGapBetweenTwoSegments_IsPassed()
    {
        await using LogHarness leader = await FillAsync(),
            follower = await LogHarness.StartFollowerAsync(("cleanup.policy", "compact"), ("segment.bytes", "100"));
        List<ReplicaBatch> batches = await leader.ReadBatchesAsync(Offset.Zero);
        await follower.Log.Follower.FollowAsync(new FollowedChange { Batches = batches[0].Bytes.Concat(batches[2].Bytes).ToArray() });
        var scrubber = new LogScrubber(follower.Log, [], _ => Task.CompletedTask);

        Assert.Equal(new Offset(2), await scrubber.ScrubSegmentAsync(Offset.Zero));
        Assert.Null(await scrubber.ScrubSegmentAsync(new Offset(2)));
    }

    private static async Task<LogHarness> FillAsync()
    {
        LogHarness log = await LogHarness.StartAsync();
        foreach (string value in (string[])["before", "second", "latest"])
        {
            await log.AppendAsync(log.Record(value));
        }
        return log;
    }
}
