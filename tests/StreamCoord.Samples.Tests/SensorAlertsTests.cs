using StreamCoord.Client;
using StreamCoord.Samples.Tests.Running;
using StreamCoord.TestSupport;

namespace StreamCoord.Samples.Tests;

/// <summary>Boiler readings raise an alert for each ten-second window that is too hot.</summary>
public sealed class SensorAlertsTests(SiloFixture coord)
{
    private static readonly DateTimeOffset Noon = new(2026, 3, 1, 12, 0, 0, TimeSpan.Zero);

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact, RunsIn(TestTier.Soak)]
    public async Task HotSeconds_BecomeAlerts_AndLateReadingsDoNot()
    {
        await using var sample = new SampleProcess(
            "SensorAlerts",
            "--Http",
            $"{coord.Silo.Http.BaseAddress}",
            "--Gateway",
            coord.Silo.Gateway,
            "--SiloPort",
            $"{SampleProcess.FreePort()}",
            "--Simulate",
            "false"
        );
        await Poll.UntilAsync(async () => await coord.Client.Topics.FindAsync("sensor-alerts", Stop) is not null);
        await using Producer producer = coord.Client.CreateProducer();
        await producer.ProduceAsync("sensors", OutgoingRecord.Of("boiler", """{"place":"cellar","limitCelsius":80}"""), Stop);
        await Poll.UntilAsync(async () =>
            (await coord.Client.Groups.ListOffsetsAsync("sensor-alerts", Stop)).Any(offset =>
                offset.Partition.Topic == "sensors" && offset.Offset > Offset.Zero
            )
        );

        foreach (
            (int second, double celsius) in ((int, double)[])[(0, 71.2), (4, 84.9), (9, 95.3), (12, 78.8), (30, 60), (5, 400), (40, 80.5)]
        )
        {
            await producer.ProduceAsync(
                "sensor-readings",
                OutgoingRecord.Of("boiler", $$"""{"celsius":{{celsius}}}""") with
                {
                    TimestampMs = Noon.AddSeconds(second).ToUnixTimeMilliseconds(),
                },
                Stop
            );
        }

        Assert.Equal(
            [
                "12:00:00 boiler in the cellar: 83.8 °C on average, and 80 °C is the limit",
                "12:00:40 boiler in the cellar: 80.5 °C on average, and 80 °C is the limit",
            ],
            await sample.TakeLinesAsync(2)
        );
    }

    [Fact]
    public async Task WithoutASilo_ItSaysWhatToDo()
    {
        await using var sample = new SampleProcess("SensorAlerts", "--Http", $"http://127.0.0.1:{SampleProcess.FreePort()}");

        Assert.Contains(
            "Start one with 'dotnet run -c Release --project src/StreamCoord.Silo'",
            Assert.Single(await sample.TakeLinesAsync(1)),
            StringComparison.Ordinal
        );
    }
}
