using System.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Client;
using StreamCoord.Partitions;
using StreamCoord.Records;
using StreamCoord.Testing.Xunit;
using StreamCoord.ZNodes;

namespace StreamCoord.Testing.Tests;

public sealed class FaultTests : StreamCoordFixture
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task RefusedWrites_Fail_UntilTheDiskIsBack()
    {
        Faults.RefuseWrites = true;
        await AssertRefusedAsync(ErrorCode.KafkaStorageError);

        Faults.RefuseWrites = false;
        Assert.Equal(1, await Server.ProduceAsync("orders", "second"));
    }

    [Fact]
    public async Task ASlowDisk_DelaysTheAcknowledgement()
    {
        Faults.FlushDelay = TimeSpan.FromMilliseconds(300);
        await using Producer producer = Server.Client.CreateProducer();
        long started = Stopwatch.GetTimestamp();

        await producer.ProduceAsync("orders", OutgoingRecord.Of("key", "second"), Stop);

        Assert.True(Stopwatch.GetElapsedTime(started) >= Faults.FlushDelay);
    }

    [Fact]
    public async Task ALostLeader_RejectsWrites_UntilTheElection()
    {
        await Faults.LoseLeaderAsync("orders", 0);
        await AssertRefusedAsync(ErrorCode.NotLeaderOrFollower);
        Task<long> retrying = Server.ProduceAsync("orders", "second");

        await Faults.ElectLeaderAsync("orders", 0);

        Assert.Equal(1, await retrying);
        Assert.Equal(["first", "second"], Server.Consume("orders", 2));
        await Assert.ThrowsAsync<ArgumentException>(() => Faults.LoseLeaderAsync("orders", 1));
    }

    [Fact]
    public async Task AnExpiredSession_LosesItsEphemeralZNodes()
    {
        await using ZNodeSession owner = await Server.Client.OpenSessionAsync(cancellationToken: Stop);
        await owner.CreateAsync("/worker", mode: CreateMode.Ephemeral, cancellationToken: Stop);

        await Faults.ExpireSessionAsync(owner.Id.Value);

        await using ZNodeSession other = await Server.Client.OpenSessionAsync(cancellationToken: Stop);
        Assert.Null(await other.ExistsAsync("/worker", cancellationToken: Stop));
        await Assert.ThrowsAsync<ArgumentException>(() => Faults.ExpireSessionAsync(owner.Id.Value));
    }

    protected override void Configure(StreamCoordServerBuilder builder) =>
        builder.WithTopic("orders").WithRecords("orders", (null, "first"));

    private async Task AssertRefusedAsync(ErrorCode expected)
    {
        using var builder = new RecordBatchBuilder();
        builder.Append(0, NullableBytes.Null, "refused"u8);
        using RecordData batch = builder.Build();
        IPartitionGrain partition = Server
            .Services.GetRequiredService<IGrainFactory>()
            .GetGrain<IPartitionGrain>(new TopicPartition("orders", 0).ToString());
        Assert.Equal(expected, (await partition.Append(new AppendRequest(batch, RequiredAcks.All))).Error);
    }
}
