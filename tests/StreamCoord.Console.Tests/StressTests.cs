using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Client;
using StreamCoord.Grains;
using StreamCoord.Server;
using StreamCoord.Testing;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;
using StreamCoord.WebConsole.Tests.Browsing;
using StreamCoord.ZNodes;

namespace StreamCoord.WebConsole.Tests;

[RunsIn(TestTier.Soak)]
public sealed class StressTests(SampleCluster sample)
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task APageThatFollowsRecords_SurvivesAKilledSilo()
    {
        using var directory = new TemporaryDirectory();
        await using SiloProcess first = await SiloProcess.StartAsync(directory.Path, QuorumAddresses.Pin("Http:Endpoint"));
        await first.Http.PutAsync("/v1/topics/t/records:import", new StringContent("before the kill"), Stop);
        await using Tab tab = await sample.OpenAsync("topic?name=t&follow=true", first.Http.BaseAddress);
        await tab.ShowsAsync("before the kill");

        tab.ExpectsOutage = true;
        await first.KillAsync();
        await Expect(tab.Page.GetByText("The connection is lost.")).ToBeVisibleAsync();
        await using SiloProcess second = await SiloProcess.StartAsync(directory.Path, $"--http={first.Http.BaseAddress!.Port}");
        await second.Http.PutAsync("/v1/topics/t/records:import", new StringContent("after the restart"), Stop);

        await Expect(tab.Rows("Records")).ToContainTextAsync(["after the restart", "before the kill"]);
        Assert.Equal(0, await second.StopAsync());
        Assert.All(second.Output.Split('\n'), line => Assert.DoesNotMatch("fail:|warn: Microsoft|without waiting", line));
    }

    // Each key causes a render that replaces the field's handler, so events and acknowledgements of renders race all the time.
    [Fact]
    public async Task FastTyping_LosesNoEvent()
    {
        await using Tab tab = await sample.OpenAsync("topics");
        await tab.PressAsync("/");
        for (int round = 0; round < 100; round++)
        {
            await tab.PressAsync("i", "n", "v", "Backspace", "Backspace", "Backspace");
        }
        await tab.PressAsync("i", "n", "v");

        await Expect(tab.Rows("Topics")).ToHaveCountAsync(1);
    }

    [Fact]
    public async Task HugeRecordsAndLists_LeaveThePageUsable()
    {
        await using StreamCoordServer server = await new StreamCoordServerBuilder()
            .WithTopic("huge", 1, ("max.message.bytes", "101000000"), ("message.timestamp.after.max.ms", $"{long.MaxValue}"))
            .WithZNode("/wide", "")
            .StartAsync(Stop);
        ITopic huge = server.Services.GetRequiredService<IGrainFactory>().GetGrain<ITopic>("huge");
        await huge.Produce(new([0xff, 0x00], new byte[100_000_000]) { TimestampMs = long.MaxValue / 2 }, Stop);
        await using ZNodeSession session = await server.Client.OpenSessionAsync(cancellationToken: Stop);
        foreach (int[] numbers in Enumerable.Range(0, 100_000).Chunk(1_000))
        {
            await session.MultiAsync(
                [.. numbers.Select(i => new CreateOperation($"/wide/n{i:D5}", null, AclEntry.Open, CreateMode.Persistent))],
                Stop
            );
        }

        await using Tab tab = await sample.OpenAsync("topic?name=huge", server.HttpAddress);
        await tab.ShowsAsync("0xff00");
        await tab.ClickAsync($"{long.MaxValue / 2}");
        await tab.ShowsAsync("100 MB; only the beginning is shown");

        await tab.GoAsync("znodes?name=/wide");
        await tab.ClickAsync("Next");
        await tab.ShowsAsync("51 to 100 of 100,000");
        await tab.TypeAsync(("Filter children", "n9999"));
        await Expect(tab.Rows("Children")).ToHaveCountAsync(10);
    }
}
