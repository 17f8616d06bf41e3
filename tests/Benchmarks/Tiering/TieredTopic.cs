using System.Diagnostics;
using System.Text.Json;
using StreamCoord.Benchmarks.Kafka;
using StreamCoord.Benchmarks.Measuring;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Benchmarks.Tiering;

/// <summary>A topic with one partition, and a connection to its leader. Not thread-safe.</summary>
internal sealed class TieredTopic(SiloProcess silo, string name) : IDisposable
{
    public KafkaLink Link { get; } = new(silo.Kafka);

    public string Name => name;

    public void Dispose() => Link.Dispose();

    public void Fill(int megabytes)
    {
        Link.EnsureReadyTopic(name);
        Link.Produce(new ProduceFrame(name, ProduceFrame.Batch(1_000_000, 1_000)), 5, Limit.Requests(megabytes));
    }

    /// <summary>Reads to the end, with one fetch of 1 MiB at a time. Returns MB/s.</summary>
    public double Read(long from = 0)
    {
        var watch = Stopwatch.StartNew();
        long totalBytes = 0;
        for (long next = from, end = Link.EndOffset(name); next < end; )
        {
            (next, int sizeBytes) = Fetch(next);
            totalBytes += sizeBytes;
        }
        return totalBytes / watch.Elapsed.TotalMicroseconds;
    }

    public (long NextOffset, int SizeBytes) Fetch(long offset)
    {
        Link.SendFetch(name, offset);
        return Link.ReceiveFetch() is { SizeBytes: > 0 } read ? read : Fetch(offset);
    }

    public async Task TierAsync(long localBytes, long totalBytes = -1)
    {
        object[] data =
        [
            new { name = "remote.storage.enable", value = "true" },
            new { name = "local.retention.bytes", value = $"{localBytes}" },
            new { name = "retention.bytes", value = $"{totalBytes}" },
        ];
        (await silo.Http.PostAsJsonAsync($"{await FindPathAsync()}/configs:alter", new { data })).EnsureSuccessStatusCode();
    }

    public async Task DeleteAsync() => (await silo.Http.DeleteAsync(await FindPathAsync())).EnsureSuccessStatusCode();

    /// <summary>Waits for a field of the partition's status, and returns it.</summary>
    public async Task<long> AwaitAsync(string field, Func<long, bool> isReached)
    {
        while (true)
        {
            JsonElement items = (await silo.Http.GetFromJsonAsync<JsonElement>($"/v1/topics/{name}/tier")).GetProperty("items");
            if (items.GetArrayLength() > 0 && items[0].GetProperty(field).GetInt64() is var value && isReached(value))
            {
                return value;
            }
            await Task.Delay(25);
        }
    }

    private async Task<string> FindPathAsync()
    {
        JsonElement cluster = (await silo.Http.GetFromJsonAsync<JsonElement>("/v3/clusters")).GetProperty("data")[0];
        return $"/v3/clusters/{cluster.GetProperty("cluster_id")}/topics/{name}";
    }
}
