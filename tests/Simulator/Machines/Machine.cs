using System.Data.Common;
using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.QuorumStore;
using StreamCoord.Simulator.Disks;
using StreamCoord.TestSupport.Disk;
using StreamCoord.ZNodes;

namespace StreamCoord.Simulator.Machines;

/// <summary>A machine with a drive, which runs a silo or the database. Its methods are what can happen to it.</summary>
internal sealed class Machine(Cluster cluster, int number)
{
    public const string DataDirectory = "/data";

    /// <summary>The machine that stands in for PostgreSQL: the only voter of a quorum that the silos observe.</summary>
    public const int DatabaseNumber = 0;

    private const int ShutdownMsMax = 30_000;

    private readonly World _world = cluster.World;
    private Incarnation _incarnation = new(cluster.World.NewGuid());

    public int Number => number;

    public NodeId Node => new(number);

    public ReplicaId Replica => new(Node, _incarnation);

    public Drive Drive { get; } = new(cluster.World);

    /// <summary>Null while the machine runs nothing.</summary>
    public SimulatedProcess? Process { get; private set; }

    public StoreMember? Store { get; private set; }

    /// <summary>Null until the process has joined the store.</summary>
    public SimulatedSilo? Silo { get; private set; }

    /// <summary>While true, nothing starts the machine's process.</summary>
    public bool IsAway { get; set; }

    /// <summary>While true, the machine starts the oldest version. A refusal to start ends that.</summary>
    public bool IsOlder { get; set; }

    public override string ToString() => number == DatabaseNumber ? "the database" : $"node {number}";

    /// <summary>Starts the process, unless it runs. If its startup fails, it is started again, as by a service manager.</summary>
    public void Start()
    {
        if (Process is null && !IsAway)
        {
            _world.Note($"{this} starts");
            SimulatedProcess process = Process = new SimulatedProcess(_world, number);
            _world.Spawn(() => RunAsync(process));
        }
    }

    /// <summary>Ends the process at once. What it has written stays in the page cache.</summary>
    public void Kill()
    {
        if (Process is { } process)
        {
            _world.Note($"{this} ends");
            (Process, Store, Silo) = (null, null, null);
            process.End();
            Drive.Release();
        }
    }

    public void CutPower()
    {
        Kill();
        _world.Note($"{this} loses power");
        Drive.Replace(Drive.Copy());
    }

    /// <summary>Stops the process as SIGTERM does, and kills it if that takes too long.</summary>
    public async Task StopAsync()
    {
        if (Process is { IsPaused: false } process && Silo is { IsMember: true, IsStopping: false } silo)
        {
            _world.Note($"{this} stops");
            await Task.WhenAny(silo.StopAsync(), _world.DelayAsync(ShutdownMsMax));
            if (process == Process)
            {
                Kill();
            }
        }
    }

    public void ReplaceDisk()
    {
        Kill();
        _world.Note($"{this} gets an empty disk");
        Drive.Replace(new SimulatedDisk());
        _incarnation = new Incarnation(_world.NewGuid());
    }

    private async Task RunAsync(SimulatedProcess process)
    {
        try
        {
            var disk = new ProcessDisk(process, Drive);
            Store = new StoreMember(cluster, this, process);
            Quorum.QuorumMember member = await Store.JoinAsync(disk);
            if (number != DatabaseNumber && process.IsAlive)
            {
                var store = new QuorumClusterStore(member);
                Silo = cluster.Setup.HasBrokers
                    ? new BrokerSilo(cluster, this, process, disk, store)
                    : new ReplicaSilo(cluster, this, process, disk, store);
                await Silo.StartAsync();
                process.HasStarted = true;
            }
        }
        catch (WrongVersionException) when (process == Process)
        {
            _world.Note($"{this} is too old to start, and is upgraded");
            IsOlder = false;
            await StopAsync();
            Start();
        }
        catch (Exception failure)
            when (failure
                    is IOException
                        or DbException
                        or OperationCanceledException
                        or CoordinationUnavailableException
                        or WrongVersionException
            )
        {
            if (process == Process && Silo?.IsStopping != true)
            {
                _world.Note($"{this} cannot start: {failure.Message}");
                Kill();
                _world.After(1_000, Start);
            }
        }
    }
}
