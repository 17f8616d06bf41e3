using StreamCoord.Clocks;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Replicas;
using StreamCoord.Protocol.Kafka.Client;

namespace StreamCoord.Grains.Mirrors;

/// <summary>
/// Fetches for the partitions that one source broker leads. Used on its grain's scheduler.
/// </summary>
internal sealed class BrokerFetcher(
    string mirror,
    ISourceRecords source,
    BytePace pace,
    MirrorMetrics metrics,
    TimeProvider time,
    Attempts attempts
)
{
    // Responses in memory: one is flushed and the next written while a third is fetched.
    private const int ResponsesMax = 3;

    private static readonly TimeSpan IdleDelay = TimeSpan.FromMilliseconds(100);

    // The first partition of the next request. A broker fills its response in order, so they take turns.
    private int _first;
    private FetchEffort _effort;

    /// <summary>The fetcher ends when there are none.</summary>
    public PartitionFollower[] Followers { get; set; } = [];

    public long? BytesPerSecond { get; set; }

    public async Task RunAsync(CancellationToken stop)
    {
        Queue<Task> writing = [];
        while (Followers.Length > 0 && !stop.IsCancellationRequested)
        {
            List<PartitionFollower.Fetch> fetches = Plan();
            if (fetches.Count == 0)
            {
                await Task.Delay(IdleDelay, time, stop);
            }
            else if (await attempts.TryAsync(async () => writing.Enqueue(await FetchAsync(fetches, stop))) is { } problem)
            {
                fetches.ForEach(fetch => fetch.Follower.Fail(fetch, problem));
            }
            await (writing.Count == ResponsesMax ? writing.Dequeue() : Task.CompletedTask);
        }
    }

    private static async Task ReleaseAsync(RemoteFetch response, List<Task> writes)
    {
        await Task.WhenAll(writes);
        response.Dispose();
    }

    private List<PartitionFollower.Fetch> Plan()
    {
        long nowMs = time.Read().SteadyMs;
        List<PartitionFollower.Fetch> fetches = new(Followers.Length);
        for (int i = 0; i < Followers.Length; i++)
        {
            if (Followers[(_first + i) % Followers.Length].Plan(nowMs) is { } fetch)
            {
                fetches.Add(fetch);
            }
        }
        return fetches;
    }

    // Returns the writes that are still in flight.
    private async Task<Task> FetchAsync(List<PartitionFollower.Fetch> fetches, CancellationToken stop)
    {
        int bytesMax = (int)Math.Clamp(BytesPerSecond / 4 ?? int.MaxValue, 1, _effort.BytesMax);
        RemoteFetch response = await source.FetchAsync(
            [.. fetches.Select(fetch => (fetch.Follower.Source, fetch.From))],
            bytesMax,
            _effort.WaitMs,
            stop
        );
        bool isWithheld = Assess(fetches, response);
        (List<Task> writes, List<Task> checks, List<PartitionFollower.Fetch> outOfRange) = ([], [], []);
        (ClockReading now, int sizeBytes) = (time.Read(), 0);
        foreach (PartitionFollower.Fetch fetch in fetches)
        {
            if (!response.Partitions.TryGetValue(fetch.Follower.Source.Name, out RemoteRecords records))
            {
                continue;
            }
            if (records.Error == ErrorCode.None)
            {
                sizeBytes += records.Bytes.Length;
                (fetch.Follower.IsVerified ? writes : checks).Add(fetch.Follower.TakeAsync(fetch, records, now));
            }
            else if (records.Error == ErrorCode.OffsetOutOfRange)
            {
                outOfRange.Add(fetch);
            }
            else
            {
                fetch.Follower.Fail(fetch, KafkaClientException.Describe(records.Error, "fetch"));
            }
        }
        metrics.CountFetched(mirror, sizeBytes);
        await Task.WhenAll(checks);
        Task writing = ReleaseAsync(response, writes);
        await RelocateAsync(outOfRange, stop);
        await pace.PayAsync(sizeBytes, () => stop.IsCancellationRequested || Followers.Length == 0 ? null : BytesPerSecond);
        await Task.Delay(isWithheld && sizeBytes == 0 && response.Throttle < IdleDelay ? IdleDelay : response.Throttle, time, stop);
        return writing;
    }

    // Chooses the order and the effort of the next fetch. Returns whether the source has withheld records.
    private bool Assess(List<PartitionFollower.Fetch> fetches, RemoteFetch response)
    {
        var result = FetchOutcome.Of([.. fetches.Select(fetch => (fetch.Follower.Source.Name, fetch.From))], response.Partitions);
        for (int i = 0; i < fetches.Count; i++)
        {
            fetches[i].Follower.Note(result.Partitions[i]);
        }
        _first = result.Starved is { } starved
            ? Math.Max(0, Array.IndexOf(Followers, fetches[starved].Follower))
            : (_first + 1) % Math.Max(1, Followers.Length);
        _effort = result.Adjust(_effort);
        return result.Partitions.Contains(Served.Withheld);
    }

    private async Task RelocateAsync(List<PartitionFollower.Fetch> fetches, CancellationToken stop)
    {
        if (fetches.Count > 0)
        {
            Dictionary<TopicPartition, Offset> starts = await source.ListStartOffsetsAsync(
                [.. fetches.Select(fetch => fetch.Follower.Source)],
                stop
            );
            fetches.ForEach(fetch => fetch.Follower.Relocate(fetch, starts[fetch.Follower.Source.Name]));
        }
    }
}
