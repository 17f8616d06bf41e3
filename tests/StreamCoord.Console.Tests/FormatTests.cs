using System.Globalization;
using StreamCoord.WebConsole.State;

namespace StreamCoord.WebConsole.Tests;

public sealed class FormatTests
{
    private static readonly TimeZoneInfo Zone = TimeZoneInfo.CreateCustomTimeZone("East", TimeSpan.FromHours(9), null, null);
    private static readonly DateTimeOffset Now = new(2026, 1, 31, 20, 0, 0, TimeSpan.Zero);

    [Theory]
    [InlineData("14:05", "2026-02-01T05:05Z")]
    [InlineData(" 9:05:30 ", "2026-02-01T00:05:30Z")]
    [InlineData("2026-01-02", "2026-01-01T15:00Z")]
    [InlineData("2026-01-02T14:05:00+01:00", "2026-01-02T13:05Z")]
    public void ATime_IsReadInThePagesZone_UnlessItNamesOne(string text, string expected) =>
        Assert.Equal(
            DateTimeOffset.Parse(expected, CultureInfo.InvariantCulture).ToUnixTimeMilliseconds(),
            Format.ParseTime(text, Zone, Now)
        );

    [Theory]
    [InlineData("01/02/2026")]
    [InlineData("25:00")]
    public void AnAmbiguousOrInvalidTime_IsRejected(string text) => Assert.Throws<FormatException>(() => Format.ParseTime(text, Zone, Now));

    [Fact]
    public void ALink_KeepsAnyNameAndTheTimeZone()
    {
        string link = new PageUrl("topics?tz=utc&filter=a", Zone).To("group", ("name", "a&b=#?/+"));

        var next = new PageUrl(link["./".Length..], Zone);

        Assert.Equal(("group", "a&b=#?/+", null, TimeZoneInfo.Utc), (next.Page, next["name"], next["filter"], next.Zone));
    }
}
