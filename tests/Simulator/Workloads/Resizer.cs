using StreamCoord.Brokers;
using StreamCoord.Grains.QuorumStore;
using StreamCoord.Simulator.Checks;
using StreamCoord.Simulator.Kafka;
using StreamCoord.Simulator.Schedules;

namespace StreamCoord.Simulator.Workloads;

/// <summary>Changes a healthy cluster with the calls that the tool makes. At least three silos stay; the others are away.</summary>
internal sealed class Resizer(Cluster cluster, SpareCheck spares, ProblemCheck problems)
{
    private const int SilosMin = 3;

    private readonly World _world = cluster.World;
    private readonly Dictionary<string, int> _counts = [];

    public KafkaClient Client { get; } = new(cluster, "resizer");

    public IEnumerable<(string Name, int Count)> Activity => _counts.Select(each => (each.Key, each.Value));

    public Machine[] Members => [.. cluster.Machines.Where(machine => !machine.IsAway)];

    /// <summary>Makes one change, and returns when the operator has nothing left to do for it.</summary>
    public async Task ChangeAsync()
    {
        (bool mayGrow, bool mayShrink) = (Members.Length < cluster.Machines.Count, Members.Length > SilosMin);
        (string Name, bool IsPossible, Func<Task> Run)[] all =
        [
            ("added silos", mayGrow, AddAsync),
            ("removed silos", mayShrink, () => RemoveAsync(_world.Pick(Members))),
            ("removed voters", mayShrink && !cluster.Setup.HasDatabase, () => RemoveAsync(_world.Pick([.. spares.Voters]))),
            ("replaced silos", mayGrow, ReplaceAsync),
            ("drains", mayShrink, DrainAsync),
            ("rolling restarts", true, RestartAllAsync),
            ("lost votes", mayShrink && !cluster.Setup.HasDatabase, LoseVoteAsync),
        ];
        (string name, _, Func<Task> run) = _world.Pick([.. all.Where(each => each.IsPossible)]);
        Client.Note($"begins one of the {name}");
        await run();
        _counts[name] = _counts.GetValueOrDefault(name) + 1;
    }

    // The machine may still have the directory with which it was removed.
    private async Task<Machine> AddAsync()
    {
        Machine machine = _world.Pick([.. cluster.Machines.Except(Members)]);
        if (_world.Chance(70))
        {
            machine.ReplaceDisk();
        }
        machine.IsAway = false;
        await StartAsync(machine);
        return machine;
    }

    private async Task ReplaceAsync()
    {
        Machine leaving = _world.Pick(Members);
        Machine successor = await AddAsync();
        if (spares.Voters.Contains(leaving))
        {
            await ChangeVoteAsync<IQuorum>(quorum => quorum.AddVoterAsync(successor.Node));
        }
        await RemoveAsync(leaving);
    }

    private async Task RemoveAsync(Machine machine)
    {
        if (_world.Chance(70))
        {
            await EmptyAsync(machine);
            await RevokeAsync(machine);
            await machine.StopAsync();
        }
        machine.IsAway = true;
        machine.Kill();
        await _world.UntilAsync(() =>
            cluster.Serving.Any(silo => silo.Get<IBrokers>().Find(machine.Node) is not null) ? $"{machine} is still listed." : null
        );
        await EmptyAsync(machine);
        // The quorum takes a few seconds to notice that a silo has stopped.
        while (await RevokeAsync(machine))
        {
            await _world.DelayAsync(500);
        }
    }

    private async Task DrainAsync()
    {
        Machine machine = _world.Pick(Members);
        await EmptyAsync(machine);
        await _world.UntilAsync(() => spares.Voters.Contains(machine) ? $"{machine} is drained, but still votes." : null);
        await Client.CallUntilAsync((IBalancer balancer) => balancer.SetMaintenanceAsync(machine.Node, false), isDone => isDone);
    }

    private async Task RestartAllAsync()
    {
        foreach (Machine machine in Members)
        {
            await Client.CallUntilAsync((IStopCheck check) => check.CheckAsync(machine.Node), verdict => verdict!.Obstacles is []);
            await machine.StopAsync();
            await _world.DelayAsync(_world.Between(0, 2_000));
            await StartAsync(machine);
        }
        await _world.UntilAsync(() => problems.FindUnhealthy() ?? spares.FindWeakness() ?? spares.FindDisplacedLeader());
    }

    // A silo of an earlier version takes a vote away without passing it on.
    private async Task LoseVoteAsync()
    {
        Machine voter = _world.Pick([.. spares.Voters]);
        await ChangeVoteAsync<QuorumAdministration>(quorum => quorum.RemoveVoterAsync(voter.Node));
        await _world.UntilAsync(spares.FindWeakness);
    }

    private Task StartAsync(Machine machine)
    {
        machine.Start();
        return _world.UntilAsync(() =>
            machine.Process?.HasStarted == true && cluster.Serving.All(silo => silo.Get<IBrokers>().Find(machine.Node) is not null)
                ? null
                : $"{machine} has not started."
        );
    }

    private Task<DrainReply> EmptyAsync(Machine machine) =>
        Client.CallUntilAsync(
            (IBrokerDrain drain) => drain.DrainAsync(machine.Node),
            reply => reply is { Error: ErrorCode.None, PartitionsLeft: 0 }
        );

    // Returns whether the machine is still a member.
    private async Task<bool> RevokeAsync(Machine machine)
    {
        if (cluster.Setup.HasDatabase)
        {
            return false;
        }
        await ChangeVoteAsync<IQuorum>(quorum => quorum.RemoveVoterAsync(machine.Node));
        QuorumDescription after = await Client.CallUntilAsync((IQuorum quorum) => quorum.DescribeAsync(), _ => true);
        return after.Members.Any(member => member.Node == machine.Node);
    }

    private async Task ChangeVoteAsync<TService>(Func<TService, Task<string?>> change)
        where TService : notnull
    {
        string refusal = await Client.CallUntilAsync(async (TService service) => await change(service) ?? "", _ => true);
        Client.Require(refusal is "", refusal);
    }
}
