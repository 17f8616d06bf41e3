using StreamCoord.Grains.Undo;

namespace StreamCoord.Grains.Tests.Undo;

public sealed class ReturnRulesTests
{
    [Theory]
    [InlineData("retention.ms", "1000", null, "retention.ms=6000")]
    [InlineData("retention.ms", "60000", null, "")]
    [InlineData("retention.ms", "-1", "t-value", "")]
    [InlineData("streamcoord.table", "append", null, "")]
    [InlineData("streamcoord.table", "append", "t-value", "streamcoord.table=off")]
    public void ATopic_KeepsItsConfigs_UnlessTheyWouldHarmIt(string name, string value, string? missingSubject, string expected) =>
        Assert.Equal(
            expected,
            string.Join(
                ' ',
                ReturnRules
                    .Adjust(new Dictionary<string, string> { [name] = value }, awayMs: 5_000, missingSubject)
                    .Select(change => $"{change.Name}={change.Value}")
            )
        );
}
