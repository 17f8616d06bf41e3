namespace StreamCoord.Gateway.Http.Tests;

public sealed class LivePaceTests
{
    [Theory]
    [InlineData(true, 1_000, "xxxxxxxxx")]
    [InlineData(false, 900_000, "xxxxxxxxx")]
    [InlineData(true, 100_000, "xxx-x-x-x")]
    [InlineData(true, 900_000, "xxx--x--x")]
    public void Only_a_large_part_that_keeps_changing_skips_rounds(bool changes, int sizeBytes, string rounds)
    {
        var pace = new LivePace();
        foreach (char round in rounds)
        {
            Assert.Equal(round == 'x', pace.IsDue());
            if (round == 'x')
            {
                pace.Record(changes, sizeBytes);
            }
        }
    }
}
