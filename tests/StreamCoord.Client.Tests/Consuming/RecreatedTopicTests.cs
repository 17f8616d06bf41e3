using StreamCoord.Client.Tests.Clusters;
using StreamCoord.Groups;
using StreamCoord.Partitions;

namespace StreamCoord.Client.Tests.Consuming;

public sealed class RecreatedTopicTests
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task AConsumer_DoesNotCarryItsPosition_IntoANewTopicOfTheSameName()
    {
        var recreated = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var silo = new InsideSilo { Configure = host => host.AddIncomingGrainCallFilter(HoldLaterFetchesAsync) };
        await silo.InitializeAsync();
        await CreateAsync("old");
        await using Consumer consumer = silo.Client.ReadAll("orders");
        await consumer.TakeAsync(1);

        await silo.Client.Topics.DeleteAsync("orders", Stop);
        await CreateAsync("first", "second");
        OffsetsReply stale = await silo
            .Grains.GetGrain<IConsumerGroupGrain>("g")
            .CommitOffsets(new(CommitOffsetsRequest.NoGeneration, "", null, -1, consumer.Positions));
        Assert.Equal(ErrorCode.UnknownTopicId, Assert.Single(stale.Partitions).Error);
        recreated.SetResult();

        Assert.Equal("first", (await consumer.TakeAsync(1))[0].ValueText);

        async Task CreateAsync(params string[] values)
        {
            await silo.CreateTopicAsync("orders");
            await using Producer producer = silo.Client.CreateProducer();
            foreach (string value in values)
            {
                await producer.ProduceAsync("orders", OutgoingRecord.Of(null, value), Stop);
            }
        }

        async Task HoldLaterFetchesAsync(IIncomingGrainCallContext context)
        {
            if (context.MethodName == nameof(IPartitionGrain.Fetch) && context.Request.GetArgument(0) is FetchRequest { From.Value: 1 })
            {
                await recreated.Task;
            }
            await context.Invoke();
        }
    }
}
