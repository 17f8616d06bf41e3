using System.Text;
using StreamCoord.Groups.Shares;

namespace StreamCoord.Groups.Tests.Shares;

public sealed class NotBeforeTimeTests
{
    // 2026-01-31T14:05:00Z
    private const long TimeMs = 1_769_868_300_000;

    [Theory]
    [InlineData("1769868300000", TimeMs)]
    [InlineData("1769868299999.25", TimeMs)]
    [InlineData("1.7698683e12", TimeMs)]
    [InlineData("1769868300", TimeMs)]
    [InlineData("1769868300.5", TimeMs + 500)]
    [InlineData("1769868300000000", TimeMs)]
    [InlineData("1769868300000000000", TimeMs)]
    [InlineData("\"1769868300000\"", TimeMs)]
    [InlineData(" '2026-01-31T14:05:00Z'\n", TimeMs)]
    [InlineData("2026-01-31 14:05", TimeMs)]
    [InlineData("2026-01-31T14:04:59.999123456Z", TimeMs)]
    [InlineData("2026-01-31T15:05+01:00[Europe/Paris]", TimeMs)]
    [InlineData("2026-01-31T14:05Z[UTC]", TimeMs)]
    [InlineData("Sat, 31 Jan 2026 14:05:00 GMT", TimeMs)]
    [InlineData("01/31/2026 14:05:00 +00:00", TimeMs)]
    [InlineData("", 0L)]
    [InlineData("0", 0L)]
    [InlineData("01/02/2026", null)]
    [InlineData("2026-01-31T15:05[Europe/Paris]", null)]
    [InlineData("14:05", null)]
    [InlineData("30", null)]
    [InlineData("tomorrow", null)]
    [InlineData("1e400", null)]
    public void Text_IsReadIfItHasOneMeaning(string text, long? expected) =>
        Assert.Equal(expected, NotBeforeTime.Parse(Encoding.UTF8.GetBytes(text)));

    [Fact]
    public void EightBytes_AreReadInEitherOrder()
    {
        byte[] bytes = BitConverter.GetBytes(TimeMs);

        Assert.Equal((TimeMs, TimeMs), (NotBeforeTime.Parse(bytes), NotBeforeTime.Parse([.. Enumerable.Reverse(bytes)])));
        Assert.Null(NotBeforeTime.Parse([1, 2, 3, 4, 5, 6, 7, 8]));
    }
}
