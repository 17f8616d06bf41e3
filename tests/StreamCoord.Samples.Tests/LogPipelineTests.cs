using System.Net.Sockets;
using StreamCoord.Samples.Tests.Running;
using StreamCoord.TestSupport;

namespace StreamCoord.Samples.Tests;

/// <summary>Log lines, including later ones, are counted exactly once by level and minute, even if the sample crashes.</summary>
[RunsIn(TestTier.Soak)]
public sealed class LogPipelineTests(SiloFixture coord)
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Lines_AreCountedOnce_AlsoWhenTheSampleIsKilled()
    {
        using var directory = new TemporaryDirectory();
        string file = directory.Combine("app.log");
        string url = $"http://127.0.0.1:{SampleProcess.FreePort()}";
        await File.WriteAllTextAsync(
            file,
            "10:00 ERROR disk is full\n10:01 warn: disk is nearly full\n10:02 all is well\nERR again\nhalf a li",
            Stop
        );
        await using (SampleProcess first = Start(directory, url))
        {
            await AwaitCountAsync(url, "error", 2);
        }
        await File.AppendAllTextAsync(file, "ne\nfail: once more\n", Stop);

        await using SampleProcess second = Start(directory, url);

        await AwaitCountAsync(url, "error", 3);
        await AwaitCountAsync(url, "warning", 1);
        await AwaitCountAsync(url, "none", 2);

        // A line that exceeds the maximum record size does not block later lines.
        await File.AppendAllTextAsync(file, $"{new string('x', 1_100_000)}\nERROR after a long line\n", Stop);
        await AwaitCountAsync(url, "error", 4);
    }

    private SampleProcess Start(TemporaryDirectory directory, string url) =>
        new(
            "LogPipeline",
            "--Http",
            $"{coord.Silo.Http.BaseAddress}",
            "--Gateway",
            coord.Silo.Gateway,
            "--SiloPort",
            $"{SampleProcess.FreePort()}",
            "--Logs",
            directory.Path,
            "--Urls",
            url
        );

    private static async Task AwaitCountAsync(string url, string level, long count)
    {
        using var http = new HttpClient { BaseAddress = new Uri(url) };
        await Poll.UntilAsync(async () => await TryAskAsync(http, level) == count);
    }

    private static async Task<long> TryAskAsync(HttpClient http, string level)
    {
        try
        {
            return (await http.GetFromJsonAsync<Dictionary<string, long>>($"/levels/{level}?minutes=10", Stop))!.Values.Sum();
        }
        catch (Exception failure) when (failure is HttpRequestException or SocketException)
        {
            return -1; // The sample is not listening yet, or its tasks have not started.
        }
    }
}
