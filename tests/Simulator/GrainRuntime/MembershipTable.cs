using System.Collections.Immutable;

namespace StreamCoord.Simulator.GrainRuntime;

/// <summary>Orleans' agreement on who is alive. Two silos that cannot reach a third declare it dead, so one broken link does not.</summary>
internal sealed class MembershipTable
{
    private const int DetectionMs = 3_000;

    private readonly Cluster _cluster;

    // The silos that are not dead, and when each last had too few votes against it.
    private readonly Dictionary<BrokerSilo, double> _trustedMs = [];

    public MembershipTable(Cluster cluster)
    {
        _cluster = cluster;
        cluster.World.Every(250, Probe);
    }

    public ClusterMembershipSnapshot Current { get; private set; } = new(ImmutableDictionary<SiloAddress, ClusterMember>.Empty, default);

    public bool IsDead(SimulatedSilo silo) => Current.GetSiloStatus(silo.Address) == SiloStatus.Dead;

    /// <summary>A silo that starts declares its predecessor on the same machine dead.</summary>
    public void Set(BrokerSilo silo, SiloStatus status)
    {
        if (IsDead(silo))
        {
            return;
        }
        if (status == SiloStatus.Joining && _trustedMs.Keys.FirstOrDefault(other => other.Machine == silo.Machine) is { } predecessor)
        {
            Set(predecessor, SiloStatus.Dead);
        }
        _cluster.World.Note($"the silo of {silo.Machine} is {status}");
        var member = new ClusterMember(silo.Address, status, $"{silo.Replica.Node}");
        Current = new(Current.Members.SetItem(silo.Address, member), new MembershipVersion(Current.Version.Value + 1));
        _trustedMs[silo] = _cluster.World.NowMs;
        if (status == SiloStatus.Dead)
        {
            _trustedMs.Remove(silo);
            _cluster.Directory.LoseShare();
        }
    }

    private static bool Runs(BrokerSilo silo) => silo.Process is { IsAlive: true, IsPaused: false };

    private void Probe()
    {
        foreach (BrokerSilo silo in _trustedMs.Keys.ToArray())
        {
            int votes = _trustedMs.Keys.Count(other =>
                Runs(other) && !(Runs(silo) && _cluster.Network.Connects(silo.Machine, other.Machine))
            );
            if (votes < (Runs(silo) ? 2 : 1))
            {
                _trustedMs[silo] = _cluster.World.NowMs;
            }
            else if (_cluster.World.NowMs - _trustedMs[silo] > DetectionMs)
            {
                Set(silo, SiloStatus.Dead);
            }
        }
    }
}
