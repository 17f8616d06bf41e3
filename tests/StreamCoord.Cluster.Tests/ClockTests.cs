using System.Net;
using System.Text.Json;
using StreamCoord.Cluster.Tests.Faults;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Cluster.Tests;

/// <summary>A silo whose machine starts with a wrong clock.</summary>
public sealed class ClockTests : IDisposable
{
    private const string Kept = "kept";
    private const string Expiring = "expiring";

    private readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Fact]
    public async Task SiloThatStartsTenYearsAhead_DeletesNothing()
    {
        WallClock clock = WallClock.Create(await WallClock.BuildAsync(_directory.Path), "silo");
        await using (SiloProcess silo = await StartAsync(clock))
        {
            string topics = await FindTopicsAsync(silo);
            await CreateAsync(silo, topics, Kept, "604800000");
            await CreateAsync(silo, topics, Expiring, "1");
            await AppendAsync(silo, Kept);
            await silo.StopAsync();
        }

        clock.Set(TimeSpan.FromDays(3_652));
        await using SiloProcess ahead = await StartAsync(clock);
        // A round checks the topics in any order, so two rounds guarantee that the other topic was checked.
        for (int round = 0; round < 2; round++)
        {
            long end = await AppendAsync(ahead, Expiring);
            await Poll.UntilAsync(async () => await CountAsync(ahead, Expiring, end) == 0);
        }

        Assert.Equal(1, await CountAsync(ahead, Kept, 0));
        Assert.Contains("[2922]", ahead.Output, StringComparison.Ordinal);
    }

    private async Task<SiloProcess> StartAsync(WallClock clock)
    {
        string data = _directory.Combine("data");
        SiloProcess silo = SiloProcess.Launch(clock.At(SiloPlace.Loopback), data, "--StreamCoord:Log:MaintenanceIntervalMs=100");
        await silo.AwaitServingAsync(data);
        return silo;
    }

    private static async Task<string> FindTopicsAsync(SiloProcess silo)
    {
        using JsonDocument clusters = JsonDocument.Parse(
            await silo.Http.GetStringAsync("/v3/clusters", TestContext.Current.CancellationToken)
        );
        return $"/v3/clusters/{clusters.RootElement.GetProperty("data")[0].GetProperty("cluster_id").GetString()}/topics";
    }

    private static async Task CreateAsync(SiloProcess silo, string topics, string name, string retentionMs)
    {
        var topic = new
        {
            topic_name = name,
            partitions_count = 1,
            configs = new[] { new { name = "retention.ms", value = retentionMs } },
        };
        using var content = new StringContent(JsonSerializer.Serialize(topic), null, "application/json");
        using HttpResponseMessage created = await silo.Http.PostAsync(topics, content, TestContext.Current.CancellationToken);
        created.EnsureSuccessStatusCode();
    }

    // Returns the record's offset.
    private static async Task<long> AppendAsync(SiloProcess silo, string topic)
    {
        using var content = new StringContent("a record", null, "text/plain");
        using HttpResponseMessage appended = await silo.Http.PutAsync(
            $"/v1/topics/{topic}/records:import",
            content,
            TestContext.Current.CancellationToken
        );
        appended.EnsureSuccessStatusCode();
        return (await ReadAsync(silo, topic, "latest")).GetProperty("high_watermark").GetInt64() - 1;
    }

    private static async Task<int> CountAsync(SiloProcess silo, string topic, long from)
    {
        using HttpResponseMessage answer = await silo.Http.GetAsync(
            $"/v1/topics/{topic}/partitions/0/records?offset={from}",
            TestContext.Current.CancellationToken
        );
        // The log begins after that offset.
        return answer.StatusCode == HttpStatusCode.RequestedRangeNotSatisfiable
            ? 0
            : JsonElement.Parse(await answer.Content.ReadAsStringAsync()).GetProperty("records").GetArrayLength();
    }

    private static async Task<JsonElement> ReadAsync(SiloProcess silo, string topic, string offset) =>
        JsonElement.Parse(
            await silo.Http.GetStringAsync(
                $"/v1/topics/{topic}/partitions/0/records?offset={offset}",
                TestContext.Current.CancellationToken
            )
        );
}
