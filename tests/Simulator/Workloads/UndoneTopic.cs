using StreamCoord.Events;
using StreamCoord.Grains.Topics;
using StreamCoord.Log;
using StreamCoord.Log.Space;
using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.Simulator.Kafka;
using StreamCoord.Topics;
using StreamCoord.Undo;
using StreamCoord.ZNodes;

namespace StreamCoord.Simulator.Workloads;

/// <summary>
/// Deletes topics, some in the middle of a transaction, and undoes or purges that. A topic must return whole or be purged for a reason, and
/// must share nothing with the next topic of its name.
/// </summary>
internal sealed class UndoneTopic(Cluster cluster) : Workload(cluster, "undone", pauseMs: 300)
{
    private const int SampleMs = 100;

    // When a silo last was short of space, or knew of several disks that refuse records.
    private double _shortMs = double.MinValue;
    private int _returnedCount;
    private int _successorCount;
    private int _transactionCount;

    public override IEnumerable<(string Name, int Count)> Activity =>
        [
            ("returned topics", _returnedCount),
            ("purged topics", RoundCount - _returnedCount),
            ("reused names", _successorCount),
            ("transactions across a deletion", _transactionCount),
        ];

    public override bool CreatesTopics => true;

    private string Topic => $"{Name}-{RoundCount}";

    protected override Task PrepareAsync()
    {
        World.Spawn(async () =>
        {
            for (; !HasEnded; await World.DelayAsync(SampleMs))
            {
                _shortMs = Client.Cluster.Machines.Any(KnowsOfShortDisk) ? World.NowMs : _shortMs;
            }
        });
        return Task.CompletedTask;
    }

    protected override async Task RunRoundAsync()
    {
        (bool expires, bool isPurged) = (World.Chance(10), World.Chance(15));
        StoredTopic topic = await CreateAsync(value: 1, [(TopicConfigs.UndoMs, expires ? "3000" : "86400000"), .. Client.DrawTiering()]);
        ProducerSession? open = World.Chance(40) ? await TryBeginTransactionAsync(topic, value: 2) : null;
        Func<Task>? moveBack = await MaybeMoveAwayAsync(new(Topic, 0));
        await (moveBack?.Invoke() ?? Task.CompletedTask);

        double deletedMs = World.NowMs;
        // A deletion that got no response may still arrive, so its name is then not used again.
        bool isNameSafe = await DeleteAsync(topic);
        bool hasSuccessor = isNameSafe && World.Chance(40);
        await (hasSuccessor ? CreateAsync(value: 3, []) : Task.CompletedTask);
        Task<bool?> ending = open is null ? Task.FromResult<bool?>(false) : EndTransactionAsync(open);
        await World.DelayAsync(World.Between(0, World.Pick(1, 5_000)));
        string? returned = await UndoAsync(DeletedTopic.IdOf(topic.Czxid), isNameSafe ? null : $"{Topic}-again", isPurged);
        bool? hasCommitted = await ending;

        Client.Require(
            returned is not null || expires || isPurged || _shortMs >= deletedMs - SampleMs,
            $"{Topic} was purged without a reason."
        );
        if (returned is not null)
        {
            await RequireAsync(returned, 1, hasCommitted);
            _returnedCount++;
        }
        if (hasSuccessor)
        {
            await RequireAsync(Topic, 3, hasCommitted: false);
            _successorCount++;
        }
    }

    private static async Task<bool> TryUndoAsync(IEnumerable<IUndoer> undoers, string id, string? name, bool purges)
    {
        IUndoer undoer = undoers.Single(each => each.Kind == SubjectKinds.Topic);
        try
        {
            foreach (Mistake mistake in (await undoer.ListAsync(ZNodeCaller.Service, default)).Where(each => each.Id == $"t{id}"))
            {
                await (
                    purges
                        ? undoer.PurgeAsync(mistake)
                        : (await undoer.PrepareAsync(mistake, name, ZNodeCaller.Service, default)).RunAsync()
                );
            }
            return true;
        }
        catch (OperationRefusedException)
        {
            return false;
        }
    }

    private bool KnowsOfShortDisk(Machine machine) =>
        machine.Silo is { Process.HasStarted: true } silo
        && (
            silo.Get<LogManager>().Space.Level != DiskLevel.Normal
            || Client.Cluster.Machines.Count(other => silo.Get<DiskWatch>().IsRefusing(other.Node)) > 1
        );

    // The value is the topic's only record, and the group's offset.
    private async Task<StoredTopic> CreateAsync(long value, (string, string)[] configs)
    {
        StoredTopic? topic = null;
        while (topic is null)
        {
            await (
                configs is [] && World.Chance(50)
                    ? Client.AutoCreateTopicAsync(Topic)
                    : Client.CreateTopicAsync(Topic, partitionCount: 1, configs)
            );
            topic = await ReadAsync(Topic);
        }
        await Client.ProduceAsync(new(Topic, 0), topic.TopicId.Value, value);
        await Client.CommitAsync(Name, topic.TopicId.Value, value);
        return topic;
    }

    private async Task<StoredTopic?> ReadAsync(string name) =>
        (
            await Client.CallUntilAsync(
                async (TopicStore store) =>
                {
                    await store.SyncAsync();
                    return Tuple.Create(await store.ReadAsync(name));
                },
                _ => true
            )
        ).Item1;

    private async Task<ProducerSession?> TryBeginTransactionAsync(StoredTopic topic, long value)
    {
        var partition = new Route.Leader(Topic, 0);
        ProducerSession session = await Client.InitProducerAsync(Name);
        (_, ErrorCode error) = await Client.AskAsync<ProduceResponse>(
            partition,
            session.Next(World, partition, value, topic.TopicId.Value),
            13,
            each => Requests.Retrying(Requests.ErrorOf(each), ErrorCode.UnknownTopicId),
            Requests.Fenced
        );
        return error == ErrorCode.None ? session : null;
    }

    // Returns whether it has committed, or null if the producer cannot know.
    private async Task<bool?> EndTransactionAsync(ProducerSession session)
    {
        _transactionCount++;
        bool commits = World.Chance(60);
        await World.DelayAsync(World.Between(0, World.Pick(1, 5_000)));
        ErrorCode error = await new KafkaClient(Client.Cluster, $"{Name} producer").EndTransactionAsync(
            Name,
            session,
            commits,
            raisesEpoch: true
        );
        return error == ErrorCode.None || !commits ? commits : null;
    }

    // Returns true if the first request has succeeded.
    private async Task<bool> DeleteAsync(StoredTopic topic)
    {
        var request = new DeleteTopicsRequest { TopicNames = [Topic], TimeoutMs = 30_000 };
        for (bool isFirst = true; ; isFirst = false)
        {
            DeleteTopicsResponse? response = await Client.TryAskAsync<DeleteTopicsResponse>(Route.AnyBroker, request, 5);
            if ((await ReadAsync(Topic))?.Czxid != topic.Czxid)
            {
                return isFirst && response?.Responses[0].ErrorCode == 0;
            }
            await Client.BackOffAsync(Route.AnyBroker);
        }
    }

    // Returns the name under which the topic has returned, or null if it is purged.
    private async Task<string?> UndoAsync(string id, string? name, bool racesWithPurge)
    {
        while (true)
        {
            await Task.WhenAll(TryAsync(purges: false), racesWithPurge ? TryAsync(purges: true) : Task.CompletedTask);
            DeletedTopic? found = (
                await Client.CallUntilAsync(async (DeletedTopicStore store) => Tuple.Create(await store.FindLatestAsync(id)), _ => true)
            ).Item1;
            Client.LastAttempt = $"the record is {found}";
            if (found is null or { State: DeletionState.Returned })
            {
                return found?.NewName;
            }
            await Client.BackOffAsync(Route.AnyBroker);
        }

        Task TryAsync(bool purges) => Client.TryCallAsync((IEnumerable<IUndoer> undoers) => TryUndoAsync(undoers, id, name, purges));
    }

    private async Task RequireAsync(string topic, long value, bool? hasCommitted)
    {
        long offset = await Client.FetchOffsetAsync(Name, topic);
        Client.Require(offset == value, $"{topic} has the committed offset {offset} instead of {value}.");
        List<long> read = await new PartitionReader(Client, new(topic, 0)).ReadAllAsync();
        RequireRecords(hasCommitted ?? read.Count > 1 ? [value, 2] : [value], read);
    }
}
