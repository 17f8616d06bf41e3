using System.Buffers.Binary;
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
        foreach ((long offset, int sizeBytes) in new[] { (0, 20_000), (5, 10) })
        {
            byte[] batch = [.. TestRecord.Batch(harness.Record(new string('v', sizeBytes), "key")).Bytes.Span];
            BinaryPrimitives.WriteInt64BigEndian(batch, offset);
            BinaryPrimitives.WriteInt32BigEndian(batch.AsSpan(BatchLayout.LeaderEpochAt), 1);
            await harness.Log.FollowAsync(new() { Batches = batch, MustFlush = true });
        }
        harness.Log.CommitLimit = harness.Log.EndOffset;

        using RecordData data = (await harness.Log.ReadAsync(new Offset(1), 1_000, batchBytesMax: 1_000)).Data;

        Assert.True(BatchHeader.TryRead(data.Bytes.Span, out BatchHeader first));
        Assert.Equal(5, first.BaseOffset.Value);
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

    private static async Task CheckReadsAsync(LogHarness harness, long intactCount, string damage)
    {
        for (Offset from = Offset.Zero; from < harness.Log.EndOffset; from += 1)
        {
            FetchReply reply = await harness.Log.ReadAsync(from, 10_000);
            using RecordData data = reply.Data;
            bool isRight = BatchHeader.TryRead(data.Bytes.Span, out BatchHeader first)
                ? first.BaseOffset <= from && from < first.NextOffset
                : reply.Error == ErrorCode.CorruptMessage && from.Value >= intactCount;
            Assert.True(isRight, $"With {damage}, a read at {from} gave {reply.Error} and offset {first.BaseOffset}.");
        }
    }
}
