using StreamCoord.Groups;
using StreamCoord.Protocol.Kafka;
using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.Simulator.Kafka;

namespace StreamCoord.Simulator.Workloads;

/// <summary>
/// Writes each transaction's number to two partitions, and commits it as the offset of one. Exactly the committed numbers must take effect,
/// for consumers that read along and for one that starts at the end.
/// </summary>
/// <param name="cluster">The cluster.</param>
/// <param name="name">The transactional id, topic and group.</param>
/// <param name="raisesEpochs">
/// True for the flow of Kafka 4 (KIP-890), in which every transaction has its own epoch. Only there is a late request harmless.
/// </param>
internal sealed class TransactionalProducer(Cluster cluster, string name, bool raisesEpochs) : Workload(cluster, name, pauseMs: 200)
{
    private readonly List<long> _committed = [];
    private readonly List<double> _committedMs = [];
    private readonly long[] _offsets = [-1, -1];
    private Task<List<long>>[] _followers = [];
    private ProducerSession _session = null!;
    private bool _hasStopped;
    private long _number;

    public override IEnumerable<(string Name, int Count)> Activity =>
        [("committed transactions", _committed.Count), ("aborted transactions", (int)_number - _committed.Count)];

    private Route Coordinator => Route.Transaction(Name);

    private Route.Leader OffsetsPartition =>
        new(CoordinatorTopics.ConsumerOffsets, CoordinatorTopics.PartitionOf(Name, BrokerSilo.CoordinatorPartitions));

    private Route.Leader[] Partitions => [new(Name, 0), new(Name, 1)];

    public override async Task CheckRestoredAsync(KafkaClient restored, double beganMs)
    {
        int countMin = _committedMs.Count(ms => ms < beganMs);
        if (countMin == 0)
        {
            return;
        }
        List<long> read = await new PartitionReader(restored, Partitions[0]).ReadAllAsync();
        RequireRecords([.. _committed.Take(Math.Max(countMin, read.Count))], read);
        RequireRecords(read, await new PartitionReader(restored, Partitions[1]).ReadAllAsync());
        long offset = Math.Max(await restored.FetchOffsetAsync(Name, Name, 0), await restored.FetchOffsetAsync(Name, Name, 1));
        Client.Require(offset == read[^1], $"The backup has the records up to transaction {read[^1]}, but the offset of {offset}.");
    }

    protected override async Task PrepareAsync()
    {
        await Client.CreateTopicAsync(Name, Partitions.Length, Client.DrawTiering());
        _followers = [.. Partitions.Select(FollowAsync)];
        _session = await Client.InitProducerAsync(Name);
    }

    protected override async Task RunRoundAsync()
    {
        (int input, int failureCount) = (World.Random.Next(_offsets.Length), Client.FailureCount);
        if (await MaybeMoveAwayAsync(OffsetsPartition) is { } moveBack)
        {
            await moveBack();
        }
        Client.Note($"transaction {++_number} begins in epoch {_session.Epoch}");
        Client.RepeatPercent = raisesEpochs ? 5 : 0;
        // Sometimes the producer crashes before the end.
        bool isWhole = await TryProduceAsync() && await TryAddOffsetAsync(input) && World.Chance(95);
        await World.DelayAsync(World.Between(0, World.Pick(1, 1, 1_000)));
        bool commits = isWhole && World.Chance(65);
        bool hasEnded = isWhole && await TryEndAsync(commits);
        Client.RepeatPercent = 0;
        if (!hasEnded || (!raisesEpochs && Client.FailureCount > failureCount))
        {
            _session = await Client.InitProducerAsync(Name);
        }
        // An earlier attempt may have committed before the producer was fenced. The records must then agree with the offset.
        if (commits && (hasEnded || await Client.FetchOffsetAsync(Name, Name, input) == _number))
        {
            _committed.Add(_offsets[input] = _number);
            _committedMs.Add(World.NowMs);
        }
        await (World.Chance(50) ? CheckOffsetsAsync() : Task.CompletedTask);
    }

    protected override async Task CheckAsync()
    {
        await CheckOffsetsAsync();
        _hasStopped = true;
        foreach (Route.Leader partition in Partitions)
        {
            RequireRecords(_committed, await new PartitionReader(Client, partition).ReadAllAsync());
            RequireRecords(_committed, await _followers[partition.Partition]);
        }
    }

    private async Task<List<long>> FollowAsync(Route.Leader partition)
    {
        var reader = new PartitionReader(new KafkaClient(Client.Cluster, $"{Name} reader"), partition);
        while (!_hasStopped)
        {
            await reader.FetchAsync();
            await World.DelayAsync(World.Between(0, 2_000));
        }
        return await reader.ReadAllAsync();
    }

    private async Task CheckOffsetsAsync()
    {
        foreach ((int partition, long expected) in _offsets.Index())
        {
            long offset = await Client.FetchOffsetAsync(Name, Name, partition);
            Client.Require(offset == expected, $"Partition {partition} has the offset {offset}, but {expected} was committed last.");
        }
    }

    private async Task<bool> TryProduceAsync()
    {
        foreach (Route.Leader partition in Partitions)
        {
            bool isAdded = raisesEpochs || await Client.TryAddPartitionAsync(Name, _session, partition);
            ProduceRequest batch = _session.Next(World, partition, _number);
            if (!isAdded || !await TryAsync<ProduceResponse>(partition, batch, raisesEpochs ? 12 : 11, Requests.ErrorOf))
            {
                return false;
            }
        }
        return true;
    }

    private async Task<bool> TryAddOffsetAsync(int partition)
    {
        var add = new AddOffsetsToTxnRequest
        {
            TransactionalId = Name,
            ProducerId = _session.Id,
            ProducerEpoch = _session.Epoch,
            GroupId = Name,
        };
        var commit = new TxnOffsetCommitRequest
        {
            TransactionalId = Name,
            ProducerId = _session.Id,
            ProducerEpoch = _session.Epoch,
            GroupId = Name,
            Topics = [new() { Name = Name, Partitions = [new() { PartitionIndex = partition, CommittedOffset = _number }] }],
        };
        return (raisesEpochs || await TryAsync<AddOffsetsToTxnResponse>(Coordinator, add, 3, each => each.ErrorCode))
            && await TryAsync<TxnOffsetCommitResponse>(Route.Group(Name), commit, raisesEpochs ? 5 : 4, each =>
                each.Topics[0].Partitions[0].ErrorCode
            );
    }

    private async Task<bool> TryEndAsync(bool commits)
    {
        Client.Note($"transaction {_number} {(commits ? "commits" : "aborts")}");
        var end = new EndTxnRequest
        {
            TransactionalId = Name,
            ProducerId = _session.Id,
            ProducerEpoch = _session.Epoch,
            Committed = commits,
        };
        (EndTxnResponse response, ErrorCode error) = await Client.AskAsync<EndTxnResponse>(
            Coordinator,
            end,
            (short)(raisesEpochs ? 5 : 4),
            each => each.ErrorCode,
            Requests.Fenced
        );
        _session = raisesEpochs ? new ProducerSession(Name, response.ProducerId, response.ProducerEpoch) : _session;
        return error == ErrorCode.None;
    }

    private async Task<bool> TryAsync<TResponse>(Route route, IKafkaBody request, int version, Func<TResponse, short> errorOf)
        where TResponse : class, IKafkaMessage<TResponse> =>
        (await Client.AskAsync(route, request, (short)version, errorOf, Requests.Fenced)).Error == ErrorCode.None;
}
