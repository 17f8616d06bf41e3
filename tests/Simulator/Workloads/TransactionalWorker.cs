using StreamCoord.Groups;
using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.Shares;
using StreamCoord.Simulator.Kafka;

namespace StreamCoord.Simulator.Workloads;

/// <summary>Completes each job in the transaction that writes its result. Every job must have exactly one committed result.</summary>
internal sealed class TransactionalWorker(Cluster cluster) : Workload(cluster, "worker", pauseMs: 200)
{
    private readonly List<long> _jobs = [];
    private readonly HashSet<long> _tried = [];
    private Guid _topicId;

    public override IEnumerable<(string Name, int Count)> Activity => [("jobs in transactions", _jobs.Count)];

    private Route.Leader Results => new(Name, 1);

    private PartitionReader Reader => field ??= new(Client, Results);

    protected override async Task PrepareAsync()
    {
        await Client.CreateTopicAsync(Name, partitionCount: 2);
        _topicId = (await Client.DescribeAsync(Name)).TopicId;
        await Client.ConfigureQueueAsync(Name, ShareConfigs.OffsetReset, "earliest");
        await Client.ConfigureQueueAsync(Name, ShareConfigs.DeliveryLimit, "10");
        // The queue starts at the end if this silo has not read its settings yet.
        await Client.TakeJobsAsync(Name, _topicId);
    }

    protected override async Task RunRoundAsync()
    {
        _jobs.Add(await Client.ProduceAsync(new(Name, 0), _topicId, RoundCount));
        while (Reader.Values.Count < _jobs.Count)
        {
            foreach (long job in await Client.TakeJobsAsync(Name, _topicId))
            {
                await WorkAsync(job, commits: !_tried.Add(job) || World.Chance(70));
            }
            await Reader.ReadAllAsync();
        }
        RequireRecords(_jobs, Reader.Values);
    }

    private async Task WorkAsync(long job, bool commits)
    {
        ProducerSession session = await Client.InitProducerAsync(Name);
        (_, ErrorCode error) = await Client.AskAsync<ProduceResponse>(
            Results,
            session.Next(World, Results, job),
            12,
            Requests.ErrorOf,
            Requests.Fenced
        );
        var completion = new Acknowledgement(job, job, AcknowledgeType.AcceptInTransaction)
        {
            Transaction = new(Name, session.Id, session.Epoch),
        };
        GroupReply reply = await Client.CallUntilAsync(
            (ISharePartitions queues) => queues.AcknowledgeAsync(Name, new(Name, new(_topicId), 0), Name, [completion]),
            each => !KafkaClient.IsRetriable(each.Error)
        );
        commits &= error == ErrorCode.None && reply.Error == ErrorCode.None;
        Client.Note($"job {job} is added with {reply.Error}, and {(commits ? "commits" : "aborts")}");
        await Client.EndTransactionAsync(Name, session, commits, raisesEpoch: true);
    }
}
