using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Grains.QuorumStore;
using StreamCoord.Quorum.Raft;
using StreamCoord.Quorum.State;
using StreamCoord.Quorum.Storage;
using StreamCoord.Simulator.Checks;
using StreamCoord.Simulator.Features;
using StreamCoord.Simulator.GrainRuntime;
using StreamCoord.Simulator.Networks;

namespace StreamCoord.Simulator.Machines;

/// <summary>The machines of one schedule, with a tree and a topic, and the checks that watch them.</summary>
internal sealed class Cluster
{
    public const int PartitionCount = 2;

    /// <summary>Orleans' default.</summary>
    public const int CallTimeoutMs = 30_000;

    // Every silo that has run, by the generation in its address.
    private readonly List<SimulatedSilo> _silos = [];
    private long _storeIndex;
    private Cluster? _successor;

    public Cluster(World world, Setup setup)
    {
        (World, Setup, Network) = (world, setup, new Network(world));
        CommitsOnMajority = setup.CommitsOnMajority;
        Store = new StoreIdentity(setup.Restored is null ? "simulated" : "restored", world.NewGuid(), Generation: 0);
        Machines = [.. Enumerable.Range(1, setup.NodeCount).Select(number => new Machine(this, number))];
        AllMachines = setup.HasDatabase ? [new Machine(this, Machine.DatabaseNumber), .. Machines] : Machines;
        var topic = new TopicId(world.NewGuid());
        Tree = new PartitionCheck(this, "the tree", NewRow(TreePartition.TopicId, 0, DrawRoles(Machines), inSyncCount: 3));
        Topic =
        [
            .. Enumerable
                .Range(0, setup.HasBrokers ? 0 : PartitionCount)
                .Select(index => new PartitionCheck(
                    this,
                    $"partition {index}",
                    NewRow(topic, index, [.. Machines.Skip(index).Concat(Machines).Take(setup.ReplicationFactor)], setup.ReplicationFactor)
                )),
        ];
        Partitions = setup.Restored is null ? [Tree, .. Topic] : [];
        CreateStore();
        world.BetweenEvents = Check;
    }

    /// <summary>Lets a feature add its services to a silo that has only replicas.</summary>
    public Action<SimulatedSilo, IServiceCollection>? AddServices { get; set; }

    /// <summary>Raised when a silo's replicas run.</summary>
    public event Action<SimulatedSilo>? SiloStarted;

    public World World { get; }

    /// <summary>While this is true, the leadership table grants no epoch, but can be read.</summary>
    public bool RefusesClaims { get; set; }

    /// <summary>Runs what features call outside the cluster. It never ends, and no cut affects it.</summary>
    public SimulatedProcess Outside => field ??= new SimulatedProcess(World, machine: -1);

    public Bucket Bucket
    {
        get => field ??= new Bucket(this);
        private init;
    }

    public MembershipTable Members => field ??= new MembershipTable(this);

    public GrainDirectory Directory => field ??= new GrainDirectory(this);

    public Echoes Echoes => field ??= new Echoes(World);

    public AppWatchers Watchers { get; } = new();

    public Setup Setup { get; }

    public Network Network { get; }

    public StoreIdentity Store { get; }

    /// <summary>The machines that run silos.</summary>
    public IReadOnlyList<Machine> Machines { get; }

    /// <summary>Also the database's.</summary>
    public IReadOnlyList<Machine> AllMachines { get; }

    public PartitionCheck Tree { get; }

    public IReadOnlyList<PartitionCheck> Topic { get; }

    public IReadOnlyList<PartitionCheck> Partitions { get; }

    /// <summary>The commit rule of the tree and the topic. Each silo applies it some time after it has changed.</summary>
    public bool CommitsOnMajority { get; private set; }

    /// <summary>The in-sync replicas that a write to the topic needs.</summary>
    public int InSyncMin =>
        CommitsOnMajority && Setup.ReplicationFactor > 2 ? Math.Max(Setup.InSyncMin, (Setup.ReplicationFactor / 2) + 1) : Setup.InSyncMin;

    /// <summary>The chance that a silo notices a dead one in a round of its probes. There are four rounds a second.</summary>
    public double NoticePercent { get; set; } = 30;

    public IEnumerable<StoreMember> StoreMembers =>
        AllMachines.Select(machine => machine.Store).OfType<StoreMember>().Where(store => store.Member is not null);

    /// <summary>The silos that clients can call now.</summary>
    public IReadOnlyList<SimulatedSilo> Serving =>
        [.. Machines.Select(machine => machine.Silo).OfType<SimulatedSilo>().Where(silo => silo.IsMember && !silo.Process.IsPaused)];

    public Machine MachineOf(NodeId node) => Machines[node.Value - 1];

    /// <summary>Returns the generation for a new silo's address.</summary>
    public int Register(SimulatedSilo silo)
    {
        _silos.Add(silo);
        return _silos.Count;
    }

    public void ChangeCommitRule()
    {
        CommitsOnMajority = !CommitsOnMajority;
        World.Note($"the commit rule becomes {(CommitsOnMajority ? "majority" : "in-sync")}");
        foreach (Machine machine in Machines)
        {
            machine.Silo?.Get<FixedTopic>().ConfigureLater();
        }
    }

    /// <summary>Ends all processes for good.</summary>
    public void ShutDown()
    {
        _successor?.ShutDown();
        foreach (Machine machine in AllMachines)
        {
            machine.IsAway = true;
            machine.Kill();
        }
    }

    /// <summary>Creates new machines that use the same bucket.</summary>
    public Cluster CreateSuccessor(Setup setup) => _successor = new Cluster(World, setup) { Bucket = Bucket };

    public void Started(SimulatedSilo silo) => SiloStarted?.Invoke(silo);

    public SimulatedSilo Find(SiloAddress address) => _silos[address.Generation - 1];

    public SimulatedSilo? FindLastMember(NodeId node) => _silos.FindLast(silo => silo.Replica.Node == node && silo.IsMember);

    /// <summary>Null for a topic that a client has created.</summary>
    public PartitionCheck? Find(TopicId topicId, int partition) => topicId == Tree.TopicId ? Tree : Topic.ElementAtOrDefault(partition);

    public PartitionCheck Find(TopicPartition partition) => partition.Topic == FixedTopic.Name ? Topic[partition.Partition] : Tree;

    private static LeadershipRow NewRow(TopicId topicId, int partition, Machine[] replicas, int inSyncCount) =>
        new(
            topicId,
            partition,
            Assignment.Of([.. replicas.Select(machine => machine.Node)]),
            LeaderEpoch.Unknown,
            LeaderNode: null,
            new InSyncSet([.. replicas.Take(inSyncCount).Select(machine => machine.Replica)], Version: 0)
        );

    // The first ones get a role. With whole silos, the clients and the balancer do not depend on which those are.
    private Machine[] DrawRoles(IEnumerable<Machine> machines)
    {
        Machine[] order = [.. machines];
        World.Random.Shuffle(Setup is { HasBrokers: true, Restored: null } ? order : []);
        return order;
    }

    private void CreateStore()
    {
        Machine[] voters = Setup.HasDatabase ? [AllMachines[0]] : DrawRoles(Machines)[..Setup.VoterCount];
        Member[] members =
        [
            .. AllMachines.Select(machine => new Member(
                machine.Number,
                World.NewGuid(),
                StoreMember.AddressOf(machine),
                voters.Contains(machine) ? MemberRole.Voter : MemberRole.Observer
            )),
        ];
        var content = Save.Of(members, StoreState.Empty.Apply(Partitions.Select(partition => LeadershipRows.Put(partition.Row))));
        foreach ((Machine machine, Member member) in AllMachines.Zip(members))
        {
            StoreMember.CreateFile(machine.Drive.Files, this, member.Id, content);
        }
    }

    private void Check()
    {
        for (int i = 0; i < AllMachines.Count; i++)
        {
            if (AllMachines[i].Store?.Member?.Committed.State is { } state && state.Index > _storeIndex)
            {
                _storeIndex = state.Index;
                foreach (PartitionCheck partition in Partitions)
                {
                    partition.TableHas(LeadershipRows.Find(state, partition.TopicId, partition.Partition)!);
                }
            }
        }
        for (int i = 0; i < Partitions.Count; i++)
        {
            Partitions[i].CheckReplicas();
        }
    }
}
