using StreamCoord.Grains.Undo;
using StreamCoord.Log.Space;

namespace StreamCoord.Grains.Tests.Undo;

public sealed class PurgeRulesTests
{
    [Theory]
    [InlineData(DiskLevel.Normal, 1_000_000, null)]
    [InlineData(DiskLevel.Low, 50, null)]
    [InlineData(DiskLevel.Low, 500, "2")]
    [InlineData(DiskLevel.Full, 5, null)]
    [InlineData(DiskLevel.Full, 50, "2")]
    public void TheLargestTopic_GivesWay_IfThatHelpsTheDisk(DiskLevel level, long sizeBytes, string? purged) =>
        Assert.Equal(
            purged,
            PurgeRules
                .ForDisk(
                    new(level, TotalBytes: 100_000, FreeBytes: 10_000, ReserveBytes: 0) { MissingBytes = 60 },
                    [(Topic(1), 1), (Topic(2), sizeBytes)]
                )
                ?.Id
        );

    [Fact]
    public void TheOldestTopics_GiveWayToTheLimits_ButNotTheLatest_NorOneOnOtherSilos()
    {
        Assert.Equal(
            ["2"],
            PurgeRules.ForLimits([(Topic(1), 0), (Topic(2), 1), (Topic(3), 90)], partitionsMax: 100, _ => null).Select(topic => topic.Id)
        );
        Assert.Equal(
            "0",
            Assert
                .Single(
                    PurgeRules.ForLimits(Enumerable.Range(0, PurgeRules.KeptMax + 1).Select(i => (Topic(i), 1)), long.MaxValue, _ => null)
                )
                .Id
        );
    }

    [Fact]
    public void TheTeamThatKeepsTheMost_GivesWay()
    {
        (DeletedTopic, int)[] kept = [(Topic(0) with { Name = "modest" }, 1), .. Enumerable.Range(1, 1_100).Select(i => (Topic(i), 1))];

        Assert.Equal(Enumerable.Range(1, 101), PurgeRules.ForLimits(kept, long.MaxValue, name => name).Select(each => (int)each.DeletedMs));
        Assert.DoesNotContain(PurgeRules.ForLimits(kept, partitionsMax: 400, name => name), topic => topic.Name == "modest");
    }

    private static DeletedTopic Topic(int number) =>
        new()
        {
            Id = $"{number}",
            Name = "t",
            Uuid = Guid.Empty,
            PartitionCount = 1,
            Configs = [],
            State = DeletionState.Kept,
            DeletedMs = number,
            KeepMs = 1,
        };
}
