using StreamCoord.Silo.Hosting;

namespace StreamCoord.Silo.Tests.Hosting;

public sealed class AlignedTimersTests
{
    [Theory]
    [InlineData(100, 100, 170)]
    [InlineData(170, 1_000, 170)]
    [InlineData(1_000, 1_000, 970)]
    [InlineData(10_000, 10_000, 9_970)]
    [InlineData(1_500, 1_500, 1_570)]
    [InlineData(0, 1_000, 0)]
    [InlineData(-1, 1_000, -1)]
    [InlineData(1_000, -1, 1_000)]
    [InlineData(10, 10, 10)]
    [InlineData(uint.MaxValue - 1L, 1_000, uint.MaxValue - 1L)]
    public void OnlySlowPeriodicTimers_AreMoved_ToACommonStep(long dueMs, long periodMs, long expectedMs) =>
        Assert.Equal(
            TimeSpan.FromMilliseconds(expectedMs),
            AlignedTimers.Align(TimeSpan.FromMilliseconds(dueMs), TimeSpan.FromMilliseconds(periodMs), nowMs: 5_030)
        );
}
