using System.Text.Json;
using static StreamCoord.Schemas.Tests.Json.JsonSamples;

namespace StreamCoord.Schemas.Tests.Json;

[RunsIn(TestTier.Fast)]
public sealed class PatternTests
{
    [Theory]
    [InlineData("^[😀-🙏]+$", "😀😎🙏", "🚀")]
    [InlineData("^[^😀-🙏]$", "🚀", "😎")]
    [InlineData(@"^\p{Alpha}+$", "abc", "ab1")]
    [InlineData(@"^\p{Letter}$", "𝐀", "😀")]
    [InlineData(@"^\P{L}$", "😀", "𝐀")]
    [InlineData(@"^[\p{Uppercase_Letter}\d-]+$", "Ä-1𝐀", "ä")]
    [InlineData(@"^\u{1F600}{2}$", "😀😀", "😀😎")]
    [InlineData("^.{1,2}$", "😀😎", "😀😎a")]
    [InlineData(@"^(.)\1$", "😀😀", "😀😎")]
    [InlineData(@"^[\u0080-\u{1F600}]+$", "é\uFFFD😀", "😎")]
    [InlineData(@"^[\x00-\uFFFF]+$", "a\uFFFD", "😀")]
    [InlineData(@"^\uD83D[\uDE00-\uDE4F]$", "😎", "🚀")]
    public void Patterns_match_code_points(string pattern, string valid, string invalid)
    {
        var schema = Parse(JsonSerializer.Serialize(new { pattern }));

        Assert.Equal((true, false), (Accepts(schema, $"'{valid}'"), Accepts(schema, $"'{invalid}'")));
    }
}
