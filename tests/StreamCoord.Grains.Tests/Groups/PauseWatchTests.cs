using Microsoft.Extensions.Time.Testing;
using StreamCoord.Grains.Clocks;

namespace StreamCoord.Grains.Tests.Groups;

public sealed class PauseWatchTests
{
    [Theory]
    [InlineData(1_500, 1_500, 0)]
    [InlineData(4_000, 1_000, 4_000)]
    [InlineData(60_000, 1_000, 10_000)]
    public void APause_CountsAsOneTick_AndIsFollowedByAGrace(int stepMs, long runningMs, long graceMs)
    {
        var time = new FakeTimeProvider();
        using var pauses = new PauseWatch(time);

        time.Advance(TimeSpan.FromMilliseconds(stepMs));
        Assert.Equal((runningMs, graceMs), (pauses.RunningMs, pauses.GraceLeftMs));

        for (int second = 0; second < 10; second++)
        {
            time.Advance(TimeSpan.FromSeconds(1));
        }
        Assert.Equal((runningMs + 10_000, 0), (pauses.RunningMs, pauses.GraceLeftMs));
    }
}
