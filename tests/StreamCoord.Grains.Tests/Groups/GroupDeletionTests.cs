using StreamCoord.Grains.Tests.ZNodes;
using StreamCoord.Groups;

namespace StreamCoord.Grains.Tests.Groups;

public sealed class GroupDeletionTests
{
    [Fact]
    public async Task AGroupWhoseFirstRecordIsInFlight_IsDeleted()
    {
        await using TreeSilo silo = await GroupSilo.StartAsync();
        for (int i = 0; i < 15; i++)
        {
            var client = new GroupClient(silo.Grains, $"g{i}");
            await client.Group.Leave([new((await client.JoinAsync()).MemberId, null)]);

            Assert.Equal(ErrorCode.None, (await client.Group.Delete()).Error);
        }
        Assert.Empty((await silo.Grains.GetGrain<IGroupCatalogueGrain>(0).List()).Groups);
    }

    [Fact]
    public async Task AMemberWithAnUnreadableSubscription_KeepsAllOffsets()
    {
        await using TreeSilo silo = await GroupSilo.StartAsync();
        await silo.CreateTopicAsync("t");
        var client = new GroupClient(silo.Grains, "g");
        await client.CommitAsync(5, await client.FormAsync());

        OffsetsReply reply = await client.Group.DeleteOffsets([new("t", 0)]);

        Assert.Equal((ErrorCode.GroupSubscribedToTopic, 5), (Assert.Single(reply.Partitions).Error, await client.FetchAsync()));
    }
}
