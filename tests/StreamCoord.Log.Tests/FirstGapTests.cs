using StreamCoord.Partitions;
using StreamCoord.Records;

namespace StreamCoord.Log.Tests;

/// <summary>A Kafka producer's batch reaches a new leader before those that the former one has not answered.</summary>
public sealed class FirstGapTests
{
    private const ErrorCode Written = ErrorCode.None;
    private const ErrorCode Retry = ErrorCode.NotLeaderOrFollower;
    private const ErrorCode Gap = ErrorCode.OutOfOrderSequenceNumber;

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task ABatchThatHasOvertakenOthers_IsRetriedAfterThem(int storedCount)
    {
        await using LogHarness harness = await LogHarness.StartAsync();
        await SendAsync(harness, [.. Enumerable.Range(0, storedCount)]);
        await harness.LeadAsync();

        Assert.Equal([Retry, Written, Written, Written], await SendAsync(harness, 2, 0, 1, 2));
        Assert.Equal(3, harness.Log.EndOffset.Value);
    }

    [Fact]
    public async Task AGapThatLasts_IsReported_ByEachLeader()
    {
        await using LogHarness harness = await LogHarness.StartAsync();
        Assert.Equal([Written, Gap], await SendAsync(harness, 0, 2));

        await harness.LeadAsync();
        Assert.Equal([Retry, Gap], await SendAsync(harness, 2, 2));

        await harness.LeadAsync();
        Assert.Equal([Retry, Gap], await SendAsync(harness, 2, 2));
    }

    [Fact]
    public async Task AGapAfterABatchOfThisLeader_IsReportedAtOnce()
    {
        await using LogHarness harness = await LogHarness.StartAsync();
        await harness.LeadAsync();

        Assert.Equal([Written, Gap], await SendAsync(harness, 0, 2));
    }

    [Fact]
    public async Task AForgottenProducer_ContinuesWithItsRetry()
    {
        await using LogHarness harness = await LogHarness.StartAsync();
        await harness.LeadAsync();

        Assert.Equal([Retry, Written, Written], await SendAsync(harness, 40, 40, 41));
    }

    private static async Task<List<ErrorCode>> SendAsync(LogHarness harness, params int[] sequences)
    {
        List<ErrorCode> errors = [];
        foreach (int sequence in sequences)
        {
            using var builder = new RecordBatchBuilder
            {
                ProducerId = 7,
                ProducerEpoch = 0,
                BaseSequence = sequence,
            };
            builder.Append(harness.NowMs, NullableBytes.Null, "a"u8);
            using RecordData batch = builder.Build();
            var request = new AppendRequest(batch, RequiredAcks.All) { Sender = "a Kafka client" };
            errors.Add((await harness.Log.Appends.AppendInEpochAsync(request, harness.Log.Epoch)).Error);
        }
        return errors;
    }
}
