using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Grains.Groups;
using StreamCoord.Grains.Tests.Transactions;
using StreamCoord.Grains.Tests.ZNodes;
using StreamCoord.Groups;
using StreamCoord.Groups.Storage;
using StreamCoord.TestSupport;

namespace StreamCoord.Grains.Tests.Groups;

/// <summary>A committed offset belongs to one topic id, whenever its coordinator learns that the topic was deleted.</summary>
public sealed class RecreatedTopicTests
{
    [Fact]
    public async Task ACoordinatorThatMissedTheDeletion_ReturnsNoOffsetOfTheOldTopic()
    {
        await using TreeSilo silo = await GroupSilo.StartAsync(builder => builder.AddIncomingGrainCallFilter(DropNoticesAsync));
        await silo.CreateTopicAsync("t");
        await silo.CreateTopicAsync("kept");
        await Client("running").CommitAsync(40);
        await Client("restarted").CommitAsync(40);
        await Client("restarted").CommitAsync(7, topic: "kept");
        var producer = new TransactionClient(silo.Services, "x", raisesEpoch: true);
        await producer.InitAsync();
        Assert.Equal(ErrorCode.None, await producer.CommitOffsetAsync("pending", 40));
        await silo.DeleteTopicAsync("t");
        await Client("late").CommitAsync(40);
        await silo.CreateTopicAsync("t");
        Assert.Equal(ErrorCode.None, await producer.EndAsync(isCommit: true));

        Assert.Equal(-1, await Client("running").FetchAsync());
        await silo.RestartAsync();

        Assert.Equal((-1, -1), (await Client("pending").FetchAsync(), await Client("late").FetchAsync()));
        Assert.Equal("kept", Assert.Single((await Client("restarted").Group.FetchOffsets(null)).Offsets).Partition.Topic);

        GroupClient Client(string groupId) => new(silo.Grains, groupId);
    }

    [Fact]
    public async Task ACoordinatorThatLearnsOfItLate_KeepsTheOffsetOfTheNewTopic()
    {
        await using TreeSilo silo = await GroupSilo.StartAsync();
        var group = new GroupClient(silo.Grains, "g");
        await silo.CreateTopicAsync("t");
        await group.CommitAsync(40);
        await silo.DeleteTopicAsync("t");
        await silo.CreateTopicAsync("t");
        await group.CommitAsync(3);

        Assert.Equal(ErrorCode.None, (await group.Group.ForgetTopic("t", long.MaxValue)).Error);

        Assert.Equal(3, await group.FetchAsync());
    }

    [Fact]
    public async Task AnOffsetWithoutATopicId_StaysValid_UntilItsTopicIsDeleted()
    {
        await using TreeSilo silo = await GroupSilo.StartAsync();
        await silo.CreateTopicAsync("t");
        OffsetsTerm term = await silo.Services.GetRequiredService<OffsetsPartitions>().Of("g").GetTermAsync();
        long nowMs = TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds();
        byte[] value = GroupRecords.OffsetValue(new(new Offset(40), LeaderEpoch.Unknown, "", nowMs, null));
        await term.AppendAsync([new(GroupRecords.OffsetKey("g", new("t", 0)), value)], _ => { });
        await silo.RestartAsync();
        await silo.Services.GetRequiredService<TopicImages>().Ready;
        var group = new GroupClient(silo.Grains, "g");

        Assert.Equal(40, await group.FetchAsync());
        await silo.DeleteTopicAsync("t");
        await Poll.UntilAsync(async () => await group.FetchAsync() == -1);
    }

    private static Task DropNoticesAsync(IIncomingGrainCallContext call)
    {
        if (call.MethodName != nameof(IConsumerGroupGrain.ForgetTopic))
        {
            return call.Invoke();
        }
        call.Result = GroupReply.Done;
        return Task.CompletedTask;
    }
}
