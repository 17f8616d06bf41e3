using System.Diagnostics;
using System.Net;
using System.Text.Json;
using StreamCoord.Cluster.Tests.Checking;
using StreamCoord.Cluster.Tests.Running;
using StreamCoord.TestSupport;

namespace StreamCoord.Cluster.Tests.Load;

/// <summary>
/// An idempotent producer on a tiered topic that uploads every second, and the final checks. Disposing it cancels the producer.
/// </summary>
internal sealed class TieredTraffic : IDisposable
{
    private const int Partitions = 2;

    private readonly TestCluster _cluster;
    private readonly AppendHistory _history;
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _writing;

    private TieredTraffic(TestCluster cluster, string topic, string topicId, int seed)
    {
        (_cluster, _history, TopicId) = (cluster, new AppendHistory(topic), topicId);
        var producer = new KafkaAppends(cluster, _history, Partitions, seed) { Pause = TimeSpan.FromMilliseconds(50) };
        _writing = Task.Run(() => producer.RunAsync(_stop.Token));
    }

    public string TopicId { get; }

    private string Route => $"/v1/topics/{_history.Topic}/tier";

    public static async Task<TieredTraffic> BeginAsync(TestCluster cluster, string topic, int seed, bool staysLocal = false)
    {
        string topicId = await cluster.CreateTopicAsync(
            topic,
            Partitions,
            ("remote.storage.enable", "true"),
            staysLocal ? ("segment.ms", "1000") : ("local.retention.bytes", "0")
        );
        return new TieredTraffic(cluster, topic, topicId, seed);
    }

    public void Dispose() => _stop.Cancel();

    /// <summary>
    /// Waits until the tier has a record of each partition, and all that are acknowledged by now. Returns its end offsets.
    /// </summary>
    public async Task<long[]> AwaitUploadedAsync()
    {
        (int Partition, long Offset)[] acknowledged = [.. _history.Acknowledged.Select(one => (one.Partition, one.Offset))];
        return EndsOf(
            await Poll.ForAsync(
                () => _cluster.SendUntilAsync(HttpMethod.Get, Route, null, HttpStatusCode.OK),
                answer => EndsOf(answer) is [> 0, > 0] ends && acknowledged.All(one => one.Offset < ends[one.Partition]),
                TestCluster.WholeLimit
            )
        );

        static long[] EndsOf(HttpAnswer answer) =>
            [.. answer.Json.GetProperty("items").EnumerateArray().Select(each => each.GetProperty("remote_end_offset").GetInt64())];
    }

    /// <summary>
    /// Stops the producer, and checks the records through every silo. Then it purges the topic, which must leave no object.
    /// </summary>
    public async Task CheckAsync()
    {
        await _stop.CancelAsync();
        await _writing;
        await AwaitUploadedAsync();
        foreach (ClusterNode node in _cluster.Nodes)
        {
            await RecordsCheck.CheckAsync(node, _history, Partitions);
        }
        TestContext.Current.TestOutputHelper?.WriteLine(_history.Describe());
        await VerifyAsync();
        Assert.Equal([], _history.Failures.Keys.Where(failure => failure.Contains("FATAL", StringComparison.Ordinal)));

        string[] folders = Directory.GetDirectories(_cluster.TierDirectory, $"{TopicId}-*", SearchOption.AllDirectories);
        Assert.Equal(Partitions, folders.Length);
        string topic = $"{await _cluster.FindClusterPathAsync()}/topics/{_history.Topic}";
        await _cluster.SendUntilAsync(HttpMethod.Delete, topic, null, HttpStatusCode.NoContent, HttpStatusCode.NotFound);
        await Poll.UntilAsync(async () =>
        {
            await PurgeIfKeptAsync();
            return !folders.Any(Directory.Exists);
        });
    }

    private async Task PurgeIfKeptAsync()
    {
        HttpAnswer kept = await _cluster.SendUntilAsync(HttpMethod.Get, "/v1/undo?kind=topic", null, HttpStatusCode.OK);
        foreach (JsonElement change in kept.Json.GetProperty("items").EnumerateArray())
        {
            if (change.GetProperty("subject").GetProperty("name").ValueEquals(_history.Topic))
            {
                await _cluster.SendUntilAsync(
                    HttpMethod.Delete,
                    $"/v1/undo/{change.GetProperty("id")}",
                    null,
                    HttpStatusCode.NoContent,
                    HttpStatusCode.NotFound
                );
            }
        }
    }

    // One request reads every object, so it must not be cancelled and retried on another silo as short requests are.
    private async Task VerifyAsync()
    {
        long began = Stopwatch.GetTimestamp();
        using HttpResponseMessage response = await _cluster.Nodes[0].Http!.PostAsync($"{Route}:verify", null);
        var answer = new HttpAnswer(response.StatusCode, await response.Content.ReadAsStringAsync());
        TestContext.Current.TestOutputHelper?.WriteLine($"Verified in {Stopwatch.GetElapsedTime(began)}: {answer.Body}");
        Assert.Equal(HttpStatusCode.OK, answer.Status);
        Assert.Empty(answer.Json.GetProperty("problems").EnumerateArray());
        Assert.InRange(answer.Json.GetProperty("objects").GetInt32(), Partitions, int.MaxValue);
    }
}
