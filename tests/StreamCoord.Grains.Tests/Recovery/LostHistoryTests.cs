using StreamCoord.Grains.Recovery;
using StreamCoord.Replication;

namespace StreamCoord.Grains.Tests.Recovery;

public sealed class LostHistoryTests
{
    [Theory]
    [InlineData(-1, 2027)]
    [InlineData(99_999, 1970)]
    [InlineData(500_000_000, 2027)]
    [InlineData(7, 2099)]
    public void ALaterRestore_GetsAHigherEpoch_WithRoomForOrdinaryElections(int copied, int year)
    {
        var takenAt = new DateTimeOffset(year, 1, 1, 0, 0, 0, TimeSpan.Zero);
        var before = new LeaderEpoch(copied + 10_000);
        for (int seconds = 0; seconds < 200_000; seconds++)
        {
            LeaderEpoch epoch = LostHistory.EpochAfter(new(copied), takenAt, takenAt.AddSeconds(seconds));

            Assert.True(epoch > before && epoch.Value < 1 << 30 && UncleanEpochs.IsBetween(new(copied), epoch));
            Assert.False(UncleanEpochs.IsBetween(new(epoch.Value - 1), new(epoch.Value + 19_000)));
            before = epoch;
        }
    }

    [Theory]
    [InlineData(7)]
    [InlineData(UncleanEpochs.Step + 1)]
    [InlineData(400 * UncleanEpochs.Step)]
    public void EachCluster_HasProducerIdsOfItsOwn_BetweenKafkasAndThoseAfterALoss(int epoch)
    {
        long[] firsts = [.. Enumerable.Range(0, 20).Select(number => LostHistory.ProducerIdMin($"cluster-{number}", new(epoch)))];
        long afterLoss = LostHistory.ProducerIdMin("any", UncleanEpochs.After(new(epoch)));

        Assert.Distinct(firsts);
        Assert.All(firsts, first => Assert.InRange(first, 1_000_000_000, afterLoss - 1_000_000_000));
    }

    [Fact]
    public void ANewerBackup_ThatIsRestoredAfterAnOlder_GetsAHigherEpoch()
    {
        var now = new DateTimeOffset(2027, 1, 1, 0, 0, 0, TimeSpan.Zero);

        Assert.True(LostHistory.EpochAfter(new(9), now, now.AddSeconds(1)) > LostHistory.EpochAfter(new(3), now.AddDays(-30), now));
    }
}
