using StreamCoord.Grains.Tests.Groups;
using StreamCoord.Grains.Tests.ZNodes;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Tests.Topics;

public sealed class LateDeletionTests
{
    [Fact]
    public async Task ADeletionThatArrivesLate_SparesTheNextTopic()
    {
        await using TreeSilo silo = await GroupSilo.StartAsync();
        ITopicGrain topic = silo.Grains.GetGrain<ITopicGrain>("t");
        await silo.CreateTopicAsync("t");
        TopicDescription first = (await topic.Describe()).Topic!;
        Assert.Equal(ErrorCode.None, (await TopicDeletion.DeleteAsync(silo.Grains, first)).Error);
        TopicId second = await silo.CreateTopicAsync("t");

        Assert.Equal(ErrorCode.UnknownTopicOrPartition, (await TopicDeletion.DeleteAsync(silo.Grains, first)).Error);

        Assert.Equal(second, (await topic.Describe()).Topic?.TopicId);
    }
}
