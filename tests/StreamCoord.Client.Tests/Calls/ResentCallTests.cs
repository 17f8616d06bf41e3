using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Configuration;
using StreamCoord.Client.Tests.Clusters;
using StreamCoord.Grains;
using StreamCoord.Partitions;
using StreamCoord.Records;
using StreamCoord.ZNodes;

namespace StreamCoord.Client.Tests.Calls;

/// <summary>An app's connection breaks during a call, so that Orleans itself sends the call again.</summary>
public sealed class ResentCallTests(OutsideFixture outside)
{
    private const string Marker = "sent-twice";

    private readonly BrokenConnection _connection = new(Marker);

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task OneCreate_MakesOneZNode()
    {
        string parent = $"/{outside.NewName()}";
        await using ZNodeSession witness = await outside.Client.OpenSessionAsync(cancellationToken: Stop);
        await witness.EnsurePathAsync(parent, Stop);
        using IHost app = await StartAppAsync();
        await using ZNodeSession session = await ClientOf(app).OpenSessionAsync(new() { TimeoutMs = 40_000 }, Stop);

        Task creation = session.CreateAsync($"{parent}/{Marker}", mode: CreateMode.PersistentSequential, cancellationToken: Stop);
        await _connection.BreakAsync();
        Exception? failure = await Record.ExceptionAsync(() => creation);

        Assert.Single(await session.GetChildrenAsync(parent, cancellationToken: Stop));
        Assert.Equal(ZNodeError.ConnectionLoss, Assert.IsType<ZNodeException>(failure).Error);
        Assert.Contains("arrived twice", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task OneSendWithoutIdempotence_StoresOneRecord()
    {
        var partition = new TopicPartition(await outside.CreateTopicAsync(), 0);
        using IHost app = await StartAppAsync();
        await using Producer producer = ClientOf(app).CreateProducer(new() { IsIdempotent = false });

        Task send = producer.ProduceAsync(partition.Topic, OutgoingRecord.Of(null, Marker), Stop).AsTask();
        await _connection.BreakAsync();
        Exception? failure = await Record.ExceptionAsync(() => send);

        Assert.Equal(1, await CountAsync(partition));
        Assert.True(Assert.IsType<DeliveryFailedException>(failure).MayBeWritten);
        // The copy has not left the app, so no later leader can get it.
        Assert.Contains("A connection broke while the records were sent", failure.Message, StringComparison.Ordinal);
        Assert.Equal(1, (await producer.ProduceAsync(partition.Topic, OutgoingRecord.Of(null, "next"), Stop)).Offset.Value);
    }

    [Fact]
    public async Task OneCallOfThePartitionsGrain_StoresOneRecord()
    {
        var partition = new TopicPartition(await outside.CreateTopicAsync(), 0);
        using IHost app = await StartAppAsync();
        using var builder = new RecordBatchBuilder();
        builder.Append(TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds(), NullableBytes.Null, "sent-twice"u8);
        using RecordData batch = builder.Build();
        IPartitionGrain grain = app.Services.GetRequiredService<IGrainFactory>().GetGrain<IPartitionGrain>(partition.ToString());

        Task append = grain.Append(new(batch, RequiredAcks.All));
        await _connection.BreakAsync();
        OrleansException failure = await Assert.ThrowsAsync<OrleansException>(() => append);

        Assert.Equal(1, await CountAsync(partition));
        Assert.Contains("arrived twice", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task OneProduceOfAPlainOrleansClient_LeavesTheAppOnce()
    {
        var partition = new TopicPartition(await outside.CreateTopicAsync(), 0);
        using IHost app = await StartAppAsync();
        ITopic topic = app.Services.GetRequiredService<IGrainFactory>().GetGrain<ITopic>(partition.Topic);
        var record = new TopicRecord(null, Marker);

        Task produce = topic.Produce(record, Stop);
        await _connection.BreakAsync();
        OrleansException failure = await Assert.ThrowsAsync<OrleansException>(() => produce);

        Assert.Contains("It is not sent again", failure.Message, StringComparison.Ordinal);
        Assert.Equal(1, (await topic.Produce(record, Stop)).Offset);
    }

    private async Task<long> CountAsync(TopicPartition partition) =>
        (await outside.Client.Topics.DescribeAsync(partition, Stop)).LogEndOffset.Value;

    // A ping that timed out would end the call before its copy does.
    private static StreamCoordClient ClientOf(IHost app) =>
        new(app.Services.GetRequiredService<IGrainFactory>(), new() { AttemptTimeoutMs = 30_000 });

    private async Task<IHost> StartAppAsync()
    {
        IPEndPoint gateway = IPEndPoint.Parse(await ClientHost.GatewayAsync(outside.DataDirectory));
        string clusterId = await ClientHost.ClusterIdAsync(outside.Silo);
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.UseOrleansClient(client =>
            client
                .UseStaticClustering(gateway)
                .Configure<ClusterOptions>(cluster => (cluster.ClusterId, cluster.ServiceId) = (clusterId, "streamcoord"))
                .Configure<ClientConnectionOptions>(connections => connections.ConfigureConnection(each => each.Use(_connection.Wrap)))
        );
        IHost app = builder.Build();
        await app.StartAsync(Stop);
        return app;
    }
}
