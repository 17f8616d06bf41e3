using StreamCoord.Partitions;
using StreamCoord.Records;

namespace StreamCoord.Log.Tests;

/// <summary>Batches that are small on the wire and large when decompressed.</summary>
public sealed class LargeBatchTests
{
    private const int ValueBytes = 1_000_000;

    [Fact]
    public async Task ABatchAbove64MiB_IsAcceptedAndCompacted()
    {
        await using LogHarness harness = await LogHarness.StartAsync(
            options: new LogOptions { DecompressedBytesMax = 80 * ValueBytes, MaintenanceBytesPerSecond = 0 },
            configs: [("cleanup.policy", "compact"), ("segment.bytes", "100000"), ("min.cleanable.dirty.ratio", "0")]
        );

        Assert.Equal(ErrorCode.None, (await AppendAsync(harness, recordCount: 70)).Error);
        await harness.AppendAsync(harness.Record(new string('v', 99_000), "rolls the segment"));
        await harness.Log.Maintenance.MaintainAsync();

        Assert.Equal(["key", "rolls the segment"], (await harness.ReadAllAsync()).Select(pair => pair.Record.Key));
    }

    [Fact]
    public async Task ABatchAboveTheLimit_IsRefusedWithTheOptionsName()
    {
        await using LogHarness harness = await LogHarness.StartAsync(options: new LogOptions { DecompressedBytesMax = 2 * ValueBytes });

        AppendReply reply = await AppendAsync(harness, recordCount: 3);

        Assert.Equal(ErrorCode.MessageTooLarge, reply.Error);
        Assert.Contains("Log:DecompressedBytesMax", reply.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Recompression_CannotGrowABatchWithoutBound()
    {
        await using LogHarness harness = await LogHarness.StartAsync(
            options: new LogOptions { DecompressedBytesMax = 80 * ValueBytes },
            configs: [("compression.type", "uncompressed")]
        );

        Assert.Equal(ErrorCode.MessageTooLarge, (await AppendAsync(harness, recordCount: 70)).Error);
        Assert.Equal(ErrorCode.None, (await AppendAsync(harness, recordCount: 3)).Error);
    }

    private static async Task<AppendReply> AppendAsync(LogHarness harness, int recordCount)
    {
        using var builder = new RecordBatchBuilder { Codec = CompressionCodec.Zstd };
        byte[] value = new byte[ValueBytes];
        for (int i = 0; i < recordCount; i++)
        {
            builder.Append(0, "key"u8, value);
        }
        using RecordData batch = builder.Build();
        return await harness.Log.Appends.AppendAsync(batch, RequiredAcks.All);
    }
}
