using StreamCoord.Brokers;
using StreamCoord.Groups;
using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.Simulator.Checks;
using StreamCoord.Simulator.Clients;
using StreamCoord.Simulator.Kafka;
using StreamCoord.Topics;
using StreamCoord.ZNodes;

namespace StreamCoord.Simulator.Schedules;

/// <summary>
/// Cuts one silo off while every silo has clients that hold locks. No lock may be free while its holder relies on it, the silo must stop
/// speaking for the cluster, and the other silos' clients must keep their locks.
/// </summary>
internal sealed class LeaseSchedule(World world) : ISchedule
{
    private const string Group = "leased";

    /// <summary>Longer than a leader's lease and a silo's together.</summary>
    private const int LapsedMs = 5_500;

    private static readonly int[] TimeoutsMs = [4_000, 10_000, 20_000];

    private LockHolder[] _holders = [];
    private int _leaderCount;

    public Cluster Cluster { get; } = new(world, Setup.DrawWithBrokers(world) with { HasBackups = false, HasFewGroups = false });

    public bool IsOver { get; private set; }

    public IEnumerable<(string Name, int Count)> Activity => [("locks", _holders.Length), ("isolated leaders", _leaderCount)];

    public async Task RunAsync()
    {
        world.Note($"{Cluster.Setup}");
        var client = new KafkaClient(Cluster, "the operator");
        await PrepareAsync(client);
        Machine leader = Cluster.MachineOf(Cluster.Tree.Row.LeaderNode!.Value);
        Machine coordinator = Cluster.MachineOf(leader.Silo!.Get<ICoordinators>().Find(CoordinatorTopics.ConsumerOffsets, Group));
        SimulatedSilo isolated = world.Pick(leader, leader, coordinator, world.Pick(Cluster.Machines)).Silo!;
        SimulatedSilo[] healthy = [.. Cluster.Serving.Where(silo => silo != isolated)];
        _leaderCount = isolated.Machine == leader ? 1 : 0;
        ProduceRequest fenced = await PrepareFencedAsync(isolated, client);

        world.Note($"{isolated.Machine} is isolated");
        Cluster.Network.Isolate(isolated.Machine.Number, Cluster.AllMachines);
        world.Every(20, () => RequireOneHolder(healthy));
        foreach (LockHolder holder in _holders.Where(holder => holder.Silo == isolated && world.Chance(80)))
        {
            // The worst case: the silo still responds for a while, and then cannot even close the connection.
            world.After(world.Between(0.5, 0.65) * holder.TimeoutMs, () => holder.IsCutOff = true);
        }
        await Task.WhenAll(RequireSilenceAsync(isolated, client, fenced), RequireSameTermAsync(leader.Silo, isolated));

        await world.UntilAsync(() =>
            Array.Find(_holders, holder => holder.Silo == isolated && !holder.IsFreeOn(healthy[0])) is { } late
                ? $"{late.Path} is not released."
                : null
        );
        if (Array.Find(_holders, holder => holder.Silo != isolated && holder.TimeoutMs >= 10_000 && !holder.ReliesOnLock) is { } lost)
        {
            world.Fail($"{lost} was disconnected from a healthy silo.");
        }
        IsOver = true;
    }

    private static async Task<bool> SucceedsAsync(Func<Task<bool>> call)
    {
        try
        {
            return await call();
        }
        catch (Exception failure) when (SimulatedSilo.IsOutage(failure))
        {
            return false;
        }
    }

    private async Task PrepareAsync(KafkaClient client)
    {
        new RandomFaults(Cluster).End();
        await client.CreateTopicAsync(Group, partitionCount: 1);
        await client.CommitAsync(Group, (await client.DescribeAsync(Group)).TopicId, offset: 0);
        await world.DelayAsync(10_000);
        await world.UntilAsync(new ProblemCheck(Cluster).FindUnhealthy);
        // In a new cluster, one silo has every role.
        (var tree, int[] nodes) = (
            new Route.Leader(IZNodeTreeGrain.TreeName, 0),
            [.. Cluster.Tree.Row.Replicas.Select(node => node.Value)]
        );
        world.Random.Shuffle(nodes.AsSpan(0, 3));
        await client.TryReassignAsync(tree, nodes);
        await world.DelayAsync(1_000);
        await client.TryElectAsync(tree);
        await world.DelayAsync(3_000);
        _holders = [.. Cluster.Serving.SelectMany(_ => TimeoutsMs, (silo, timeoutMs) => new LockHolder(silo, timeoutMs))];
        await Task.WhenAll(_holders.Select(holder => holder.AcquireAsync()));
        await world.DelayAsync(world.Between(1_000, 20_000));
        await client.CommitAsync(Group, (await client.DescribeAsync(Group)).TopicId, offset: 0);
    }

    // Returns the lock holder's second record, for a topic that has its only replica on the silo.
    private async Task<ProduceRequest> PrepareFencedAsync(SimulatedSilo silo, KafkaClient client)
    {
        ICoordination tree = silo.Get<ICoordination>();
        await tree.RequestAsync(LockHolder.Stranger, new CreateOperation("/fence", null, AclEntry.Open));
        await tree.RequestAsync(
            LockHolder.Stranger,
            new CreateOperation("/fence/lock-", "simulated"u8.ToArray(), AclEntry.Open, CreateMode.PersistentSequential)
        );
        var topic = new CreateTopicsRequest.CreatableTopic
        {
            Name = "fenced",
            NumPartitions = -1,
            ReplicationFactor = -1,
            Assignments = [new() { BrokerIds = [silo.Machine.Number] }],
            Configs =
            [
                new() { Name = TopicConfigs.FencePath, Value = "/fence" },
                new() { Name = TopicConfigs.MinInsyncReplicas, Value = "1" },
            ],
        };
        await client.AskAsync<CreateTopicsResponse>(Route.AnyBroker, new CreateTopicsRequest { Topics = [topic] }, 7, each =>
            each.Topics[0].ErrorCode
        );
        var partition = new Route.Leader(topic.Name, 0);
        ProducerSession producer = await client.InitProducerAsync(transactionalId: null);
        await client.AskAsync<ProduceResponse>(partition, producer.Next(world, partition, 1), 11, Requests.ErrorOf);
        return producer.Next(world, partition, 2);
    }

    private void RequireOneHolder(SimulatedSilo[] healthy)
    {
        if (!IsOver && Array.Find(_holders, holder => holder.ReliesOnLock && healthy.Any(holder.IsFreeOn)) is { } stale)
        {
            world.Fail($"{stale} relies on its lock, but another client could take it.");
        }
    }

    // None of these calls replicates a record, which would show that the silo is cut off.
    private async Task RequireSilenceAsync(SimulatedSilo silo, KafkaClient client, ProduceRequest fenced)
    {
        await world.DelayAsync(LapsedMs);
        ICoordination tree = silo.Get<ICoordination>();
        LockHolder other = _holders.Last(holder => holder.Silo != silo);
        var create = new CreateOperation(other.Path, null, AclEntry.Open);
        var describe = new DescribeGroupsRequest { Groups = [Group] };
        (string What, Func<Task<bool>> Call)[] calls =
        [
            ("accepts connections", () => Task.FromResult(tree.IsServing)),
            ("serves a read", async () => (await tree.RequestAsync(LockHolder.Stranger, new ExistsOperation(other.Path))).IsOk),
            ("refuses a write", async () => (await tree.RequestAsync(LockHolder.Stranger, create)).Error == ZNodeError.NodeExists),
            ("syncs", async () => await tree.SyncAsync() != Zxid.Zero),
            ("resumes a session", async () => (await tree.ResumeSessionAsync(other.Grant.Session, other.Grant.Password, null)).IsOk),
            ("accepts a fenced record", async () =>
                await client.TryAskAsync<ProduceResponse>(new Route.Broker(silo.Machine.Number), fenced, 11) is { } response
                && Requests.ErrorOf(response) == 0
            ),
            ("coordinates a group", async () =>
                await client.TryAskAsync<DescribeGroupsResponse>(new Route.Broker(silo.Machine.Number), describe, 4)
                    is { Groups: [{ ErrorCode: 0 }] }
            ),
        ];
        foreach ((string what, Func<Task<bool>> call) in silo.Process.IsAlive ? calls : [])
        {
            world.Spawn(async () =>
            {
                if (await SucceedsAsync(call))
                {
                    world.Fail($"The isolated {silo.Machine} still {what}.");
                }
            });
        }
    }

    // Under Kafka's commit rule, the lease lapses until the follower has left the in-sync replicas.
    private async Task RequireSameTermAsync(SimulatedSilo leader, SimulatedSilo isolated)
    {
        LeaderEpoch before = Cluster.Tree.Row.LeaderEpoch;
        for (double endMs = world.NowMs + LapsedMs; leader != isolated && world.NowMs < endMs; await world.DelayAsync(200))
        {
            bool isSynced = await SucceedsAsync(async () => await leader.Get<ICoordination>().SyncAsync() != Zxid.Zero);
            if (Cluster.Tree.Row.LeaderNode == leader.Machine.Node && (!isSynced || Cluster.Tree.Row.LeaderEpoch != before))
            {
                world.Fail("The loss of a follower has failed a sync, or ended the sequencer's term.");
            }
        }
    }
}
