using StreamCoord.Figures;
using StreamCoord.Grains.Teams;
using StreamCoord.Security;

namespace StreamCoord.Grains.Tests.Teams;

public sealed class TeamSizesTests
{
    [Fact]
    public void APartition_CountsOnce_KeepsItsSizeWithoutALeader_AndEndsWithItsTopic()
    {
        (TopicId orders, TopicId carts, TopicId loans) = (TopicId.NewId(), TopicId.NewId(), TopicId.NewId());
        var shop = new Team("shop", "shop.");
        Dictionary<TopicId, Team> topics = new()
        {
            [orders] = shop,
            [carts] = shop,
            [loans] = new("bank", "bank."),
        };
        var sizes = new TeamSizes();

        Dictionary<string, long> first = sizes.Add(
            topics,
            [Log(orders, 0, 1), Log(orders, 0, 1), Log(orders, 1, 20), Log(carts, 0, 300), Log(loans, 0, 7)]
        );
        long withoutLeader = sizes.Add(topics, [Log(orders, 0, 2)])["shop."];
        topics.Remove(carts);

        Assert.Equal((321, 7), (first["shop."], first["bank."]));
        Assert.Equal(322, withoutLeader);
        Assert.Equal(22, sizes.Add(topics, [])["shop."]);

        static LogFigures Log(TopicId topic, int partition, long sizeBytes) => new(topic, partition, Offset.Zero, Offset.Zero, sizeBytes);
    }
}
