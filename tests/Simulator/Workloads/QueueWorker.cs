using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.Shares;
using StreamCoord.Simulator.Kafka;
using StreamCoord.Topics;

namespace StreamCoord.Simulator.Workloads;

/// <summary>
/// Leaves jobs in a queue for longer than their topic's retention, and sometimes creates the topic again. Every job must be delivered, and
/// none again once its completion is confirmed.
/// </summary>
internal sealed class QueueWorker(Cluster cluster) : Workload(cluster, "queue", pauseMs: 100)
{
    private const sbyte Accept = 1;

    // Offsets in the present topic.
    private readonly HashSet<long> _undelivered = [];
    private readonly HashSet<long> _completed = [];
    private int _completedCount;

    public override IEnumerable<(string Name, int Count)> Activity => [("completed jobs", _completedCount)];

    public override bool CreatesTopics => true;

    private ReusedTopicName Topic => field ??= new(Client, Name, (TopicConfigs.RetentionMs, "2000"));

    private Route.Leader Partition => new(Name, 0);

    // The order of QueueSetup: a silo asks which topics a queue reads when its settings are written.
    protected override async Task PrepareAsync()
    {
        await Topic.CreateAsync();
        await Client.ConfigureQueueAsync(Name, ShareConfigs.OffsetReset, "earliest");
        await Client.ConfigureQueueAsync(Name, ShareConfigs.DeliveryLimit, "10");
        await Client.ConfigureQueueAsync(Name, ShareConfigs.RetentionWaits, "true");
        await WorkAsync();
        await Client.ConfigureQueueAsync(Name, ShareConfigs.RetentionWaits, "true");
    }

    protected override async Task RunRoundAsync()
    {
        if (World.Chance(20))
        {
            await Topic.DeleteAsync();
            await Topic.CreateAsync();
            _completed.Clear();
        }
        for (int count = World.Random.Next(1, 4); count > 0; count--)
        {
            _undelivered.Add(await Client.ProduceAsync(Partition, Topic.Id, RoundCount));
        }
        await World.DelayAsync(World.Between(0, World.Pick(100, 100, 8_000)));
        while (_undelivered.Count > 0)
        {
            await WorkAsync();
        }
    }

    private async Task WorkAsync()
    {
        long[] jobs = await Client.TakeJobsAsync(Name, Topic.Id);
        Client.Note($"gets the jobs [{string.Join(' ', jobs)}], and waits for [{string.Join(' ', _undelivered)}]");
        Client.Require(!_completed.Overlaps(jobs), "A job is delivered after its completion was confirmed.");
        _undelivered.ExceptWith(jobs);
        await (jobs is [] ? Task.CompletedTask : TryCompleteAsync(jobs));
    }

    private async Task TryCompleteAsync(long[] jobs)
    {
        ShareAcknowledgeRequest.AcknowledgementBatch[] batches =
        [
            .. jobs.Select(job => new ShareAcknowledgeRequest.AcknowledgementBatch
            {
                FirstOffset = job,
                LastOffset = job,
                AcknowledgeTypes = [Accept],
            }),
        ];
        var request = new ShareAcknowledgeRequest
        {
            GroupId = Name,
            MemberId = Name,
            ShareSessionEpoch = 1,
            Topics = [new() { TopicId = Topic.Id, Partitions = [new() { AcknowledgementBatches = batches }] }],
        };
        if (
            await Client.TryAskAsync<ShareAcknowledgeResponse>(Partition, request, 1) is { Responses: [{ Partitions: [{ ErrorCode: 0 }] }] }
        )
        {
            _completed.UnionWith(jobs);
            _completedCount += jobs.Length;
        }
    }
}
