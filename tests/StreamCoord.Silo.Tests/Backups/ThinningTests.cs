using StreamCoord.Grains.Backups;

namespace StreamCoord.Silo.Tests.Backups;

public sealed class ThinningTests
{
    private static readonly DateTimeOffset Midnight = new(2030, 1, 1, 0, 0, 0, TimeSpan.Zero);

    [Fact]
    public void BackupsOfEveryFiveMinutes_ThinOut_ToHoursAndThenDays()
    {
        TimeSpan[] ages = AgesAfter(
            Enumerable.Range(0, (20 * 288) + 7).Select(count => Midnight.AddMinutes(5 * count)),
            keep: 3,
            keepDays: 7
        );

        Assert.Equal(
            [
                .. Enumerable.Range(0, 3).Select(count => TimeSpan.FromMinutes(5 * count)),
                .. Enumerable.Range(0, 24).Select(hours => new TimeSpan(hours, 30, 0)),
                .. Enumerable.Range(1, 7).Select(days => new TimeSpan(days, 0, 30, 0)),
            ],
            ages
        );
    }

    [Theory]
    [InlineData(3_650)]
    [InlineData(-3_650)]
    public void AJumpOfTheClock_CountsAsOneDay(int days) =>
        Assert.Equal(
            8,
            AgesAfter(
                Enumerable.Range(0, 20).Select(day => Midnight.AddDays(day)).Append(Midnight.AddDays(days)),
                keep: 1,
                keepDays: 7
            ).Length
        );

    [Fact]
    public void WithoutDays_OnlyTheNewestStay() =>
        Assert.Equal(2, AgesAfter(Enumerable.Range(0, 50).Select(hours => Midnight.AddHours(hours)), keep: 2, keepDays: 0).Length);

    private static TimeSpan[] AgesAfter(IEnumerable<DateTimeOffset> times, int keep, int keepDays)
    {
        List<StoredBackup> kept = [];
        foreach ((int number, DateTimeOffset time) in times.Index())
        {
            kept.Insert(0, new("ours", number, time));
            kept = [.. kept.Except(Thinning.FindExpired(kept, keep, keepDays))];
        }
        return [.. kept.Select(backup => kept[0].TakenAt - backup.TakenAt)];
    }
}
