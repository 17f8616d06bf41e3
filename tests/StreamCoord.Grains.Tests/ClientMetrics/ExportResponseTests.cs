using System.Text;
using StreamCoord.Grains.ClientMetrics;

namespace StreamCoord.Grains.Tests.ClientMetrics;

[RunsIn(TestTier.Fast)]
public sealed class ExportResponseTests
{
    [Theory]
    [InlineData("", null)]
    [InlineData("{}", null)]
    [InlineData("OK", null)]
    [InlineData("\n\u0009\u0012\u0007warning", null)]
    [InlineData("\n\u0002\u0008\u0003", "It has rejected 3 of a push's data points.")]
    [InlineData("\n\u000b\u0008\u0003\u0012\u0007too\nold", "It has rejected 3 of a push's data points: too old.")]
    public void OnlyRejectedPoints_AreAFailure(string response, string? expected) =>
        Assert.Equal(expected, ExportResponse.FindRejection(Encoding.Latin1.GetBytes(response)));
}
