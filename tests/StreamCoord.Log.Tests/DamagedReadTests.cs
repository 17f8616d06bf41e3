using System.Buffers.Binary;
using StreamCoord.Log.Segments;
using StreamCoord.Partitions;
using StreamCoord.Records;

namespace StreamCoord.Log.Tests;

/// <summary>Damages a segment of an open log. A read must return the offset that it asks for, or report that offset as damaged.</summary>
public sealed class DamagedReadTests
{
    private const int BatchCount = 5;
    private const int RecordsEach = 4;

    [Theory]
    [InlineData("delete", true)]
    [InlineData("compact", true)]
    [InlineData("compact", false)]
    public async Task AnyFlippedBitOfAHeader_CostsNoEarlierBatch_AndNeverPassesAsAGap(string policy, bool isCached)
    {
        await using LogHarness harness = await StartAsync(policy);
        string path = harness.Simulated.Find(".log").Single();
        int damagedAt = harness.Simulated.Read(path).Length / BatchCount * 2;
        harness.Simulated.IsCached = isCached;

        for (int bit = 0; bit < 8 * BatchLayout.HeaderSizeBytes; bit++)
        {
            harness.Simulated.FlipBit(path, damagedAt + (bit / 8), bit % 8);
            await CheckReadsAsync(harness, intactCount: 2 * RecordsEach, $"bit {bit}");
            await CheckReadsAsync(harness, intactCount: 2 * RecordsEach, $"bit {bit}", maxBytes: damagedAt / 2);
            await CheckReadsAsync(harness, intactCount: 2 * RecordsEach, $"bit {bit}", maxBytes: 1);
            harness.Simulated.FlipBit(path, damagedAt + (bit / 8), bit % 8);
        }
    }

    [Fact]
    public async Task AFileThatIsCutAtAnyByte_IsReportedAsDamaged()
    {
        await using LogHarness harness = await StartAsync("delete");
        using Storage.ILogFile file = harness.Simulated.Open(harness.Simulated.Find(".log").Single());
        long batchBytes = file.LengthBytes / BatchCount;

        for (long length = file.LengthBytes - 1; length >= 0; length--)
        {
            file.SetLength(length);
            await CheckReadsAsync(harness, intactCount: length / batchBytes * RecordsEach, $"length {length}");
        }
    }

    [Fact]
    public async Task TheCheckOfTheBatchBeforeAGap_DoesNotCountAgainstTheReadersLimit()
    {
        await using LogHarness harness = await LogHarness.StartFollowerAsync(("cleanup.policy", "compact"));
        await FollowAsync(harness, (0, 20_000), (5, 10));

        using RecordData data = (await harness.Log.Reads.ReadAsync(new Offset(1), 1_000, batchBytesMax: 1_000)).Data;

        Assert.True(BatchHeader.TryRead(data.Bytes.Span, out BatchHeader first));
        Assert.Equal(5, first.BaseOffset.Value);
    }

    [Fact]
    public async Task ARaisedOffset_InASegmentWithGaps_CostsAScanOnlyItsBatch()
    {
        await using LogHarness harness = await LogHarness.StartFollowerAsync(("cleanup.policy", "compact"));
        await FollowAsync(harness, (0, 10), (5, 10), (7, 10), (9, 10));
        string path = harness.Simulated.Find(".log").Single();
        harness.Simulated.FlipBit(path, (harness.Simulated.Read(path).Length / 4) + 6, 0);
        using Storage.ILogFile file = harness.Simulated.Open(path);
        using var scanner = new BatchScanner(file, null, 0, file.LengthBytes, Offset.Zero, new(new Offset(1_000), GapsAllowed: true));

        (ScanResult, long)[] steps = [.. Enumerable.Range(0, 4).Select(_ => (scanner.Next(), scanner.NextOffset.Value))];

        Assert.Equal([(ScanResult.Batch, 1), (ScanResult.Damage, 7), (ScanResult.Batch, 8), (ScanResult.Batch, 10)], steps);
    }

    private static async Task FollowAsync(LogHarness harness, params (long Offset, int SizeBytes)[] batches)
    {
        foreach ((long offset, int sizeBytes) in batches)
        {
            byte[] batch = [.. TestRecord.Batch(harness.Record(new string('v', sizeBytes), "key")).Bytes.Span];
            BinaryPrimitives.WriteInt64BigEndian(batch, offset);
            BinaryPrimitives.WriteInt32BigEndian(batch.AsSpan(BatchLayout.LeaderEpochAt), 1);
            await harness.Log.Follower.FollowAsync(new() { Batches = batch, MustFlush = true });
        }
        harness.Log.Replication.CommitLimit = harness.Log.EndOffset;
    }

    private static async Task<LogHarness> StartAsync(string policy)
    {
        LogHarness harness = await LogHarness.StartAsync(configs: ("cleanup.policy", policy));
        for (int i = 0; i < BatchCount; i++)
        {
            await harness.AppendAsync(Enumerable.Repeat(harness.Record("value", "key"), RecordsEach));
        }
        return harness;
    }

    private static async Task CheckReadsAsync(LogHarness harness, long intactCount, string damage, int maxBytes = 10_000)
    {
        for (Offset from = Offset.Zero; from < harness.Log.EndOffset; from += 1)
        {
            FetchReply reply = await harness.Log.Reads.ReadAsync(from, maxBytes);
            using RecordData data = reply.Data;
            bool isRight = BatchHeader.TryRead(data.Bytes.Span, out BatchHeader first)
                ? first.BaseOffset <= from && from < first.NextOffset
                : reply.Error == ErrorCode.CorruptMessage && from.Value >= intactCount;
            Assert.True(isRight, $"With {damage}, a read at {from} gave {reply.Error} and offset {first.BaseOffset}.");
        }
    }
}
