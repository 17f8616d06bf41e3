using StreamCoord.Samples.Tests.Running;
using StreamCoord.TestSupport;

namespace StreamCoord.Samples.Tests;

/// <summary>The monitor shows silo activity and cluster changes live.</summary>
public sealed class SiloMonitorTests(SiloFixture coord)
{
    [Fact]
    public async Task ANewTopic_AndWhatTheSiloWrites_AreSeen()
    {
        await using var sample = new SampleProcess(
            "SiloMonitor",
            "--Http",
            $"{coord.Silo.Http.BaseAddress}",
            "--Gateway",
            coord.Silo.Gateway
        );
        await Poll.UntilAsync(() => sample.Lines.Contains("Watching /brokers for changes."));

        await coord.Client.Topics.CreateAsync("just-made", cancellationToken: TestContext.Current.CancellationToken);

        await Poll.UntilAsync(() => sample.Lines.Contains("Created /brokers/topics/just-made"));
        await Poll.UntilAsync(() => sample.Lines.Any(line => line.Contains("records/s, ", StringComparison.Ordinal)));
    }
}
