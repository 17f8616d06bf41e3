using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Tests.Groups;
using StreamCoord.Grains.Tests.ZNodes;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Tests.Topics;

public sealed class LateTopicWriteTests
{
    [Fact]
    public async Task AnAutomaticCreation_ThatComesSecond_GetsTheFirstOnesTopic()
    {
        await using TreeSilo silo = await GroupSilo.StartAsync();
        ITopicGrain topic = silo.Grains.GetGrain<ITopicGrain>("t");
        await topic.Describe();
        (TopicId first, NodeId self) = (TopicId.NewId(), silo.Services.GetRequiredService<IClusterNodes>().Self);
        await silo
            .Services.GetRequiredService<TopicStore>()
            .CreateAsync(
                "t",
                first,
                [
                    [self],
                ],
                new Dictionary<string, string>()
            );

        TopicReply reply = await topic.DescribeOrCreate();

        Assert.Equal((ErrorCode.None, first), (reply.Error, reply.Topic?.TopicId));
    }

    [Fact]
    public async Task AWriteForADeletedTopic_SparesTheNextOneOfThatName()
    {
        await using TreeSilo silo = await GroupSilo.StartAsync();
        TopicStore store = silo.Services.GetRequiredService<TopicStore>();
        await silo.CreateTopicAsync("t");
        StoredTopic old = (await store.ReadAsync("t"))!;
        await silo.DeleteTopicAsync("t");
        await silo.CreateTopicAsync("t");

        await Assert.ThrowsAsync<TreeRefusedException>(() => store.BeginDeletionAsync("t", old));
        await Assert.ThrowsAsync<TreeRefusedException>(() => store.GrowAsync("t", old, [.. old.Assignments, .. old.Assignments]));
        await Assert.ThrowsAsync<TreeRefusedException>(() =>
            store.ConfigureAsync("t", old, new Dictionary<string, string> { ["retention.ms"] = "1" })
        );

        StoredTopic next = (await store.ReadAsync("t"))!;
        Assert.NotEqual(old.TopicId, next.TopicId);
        Assert.Equal((false, old.PartitionCount, 0), (next.IsBeingDeleted, next.PartitionCount, next.Configs.Count));
    }
}
