namespace StreamCoord.Log.Tests;

public sealed class HighWatermarkFileTests
{
    [Fact]
    public async Task Marks_SurviveAPowerFailure_AndCountAsMissingWhenCorrupt()
    {
        await using LogHarness harness = await LogHarness.StartAsync();
        harness.Simulated.CreateDirectory("/data");
        TopicMarks[] topics =
        [
            new(
                TopicId.NewId(),
                "orders",
                [new(0, new Offset(long.MaxValue), new LeaderEpoch(3)), new(7, new Offset(1), new LeaderEpoch(0))]
            ),
            new(TopicId.NewId(), "", []),
        ];

        await harness.Manager.WriteWatermarksAsync(topics);
        await harness.CrashAsync(new Random(0));

        Assert.Equivalent(topics, await harness.Manager.ReadWatermarksAsync(), strict: true);
        string path = Assert.Single(harness.Simulated.Find("high-watermarks"));
        harness.Simulated.Overwrite(path, harness.Simulated.Read(path)[..^1]);
        Assert.Empty(await harness.Manager.ReadWatermarksAsync());
    }
}
