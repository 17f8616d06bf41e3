using CsCheck;
using StreamCoord.Grains.Apps;
using StreamCoord.TestSupport;

namespace StreamCoord.Grains.Tests.Apps;

public sealed class WatchProgressTests
{
    [Fact]
    public void NoWatch_ResumesAfterItsPosition_AndTheRecordStaysSmall() =>
        Gen.Select(Gen.Long[1, 5_000].Array[0, 2_500], Gen.Long[1, 5_000])
            .Seeded()
            .Sample(
                (positions, listed) =>
                {
                    Dictionary<string, long> watches = positions.Index().ToDictionary(each => $"{each.Index}", each => each.Item);

                    WatchProgress progress = WatchProgress.Of(listed, watches);

                    Assert.InRange(progress.Behind.Count, 0, 1_000);
                    Assert.DoesNotContain(watches, watch => progress.ResumeOf(watch.Key, created: 1) > watch.Value);
                    Assert.Equal(listed + 1, progress.ResumeOf("newer", created: listed + 1));
                },
                iter: 30
            );

    [Fact]
    public void ItsOwnWrite_CallsForNoOther()
    {
        WatchProgress stored = WatchProgress.Of(10, [new("slow", 4)]);

        Assert.False(WatchProgress.Of(11, [new("slow", 4)]).IsNewerThan(stored));
        Assert.True(WatchProgress.Of(11, [new("slow", 5)]).IsNewerThan(stored));
        Assert.True(WatchProgress.Of(12, [new("slow", 4)]).IsNewerThan(stored));
    }
}
