namespace StreamCoord.Simulator.GrainRuntime;

/// <summary>
/// Says which silo has a grain whose key does not. As in Orleans, a grain can be active twice: beside a silo that does not know yet that
/// it was declared dead, and when its entry was stored on such a silo.
/// </summary>
internal sealed class GrainDirectory(Cluster cluster)
{
    private readonly Dictionary<GrainId, SimulatedSilo> _hosts = [];

    public int DuplicateCount { get; private set; }

    public SimulatedSilo? Find(GrainId grain, SimulatedSilo asking) =>
        _hosts.GetValueOrDefault(grain) is { } host && !asking.SeesDead(host) ? host : null;

    public bool TryRegister(GrainId grain, SimulatedSilo silo)
    {
        if (!GrainClasses.Of(grain).Placement.IsUsingGrainDirectory)
        {
            return true;
        }
        if (Find(grain, silo) is not null || cluster.Members.IsDead(silo))
        {
            return false;
        }
        DuplicateCount += cluster.Machines.Count(machine => machine.Silo?.Grains.Find(grain) is not null);
        _hosts[grain] = silo;
        return true;
    }

    public void Unregister(GrainId grain, SimulatedSilo silo) => _ = _hosts.GetValueOrDefault(grain) == silo && _hosts.Remove(grain);

    /// <summary>Forgets a dead silo's share of the entries. Their activations end when their own silos hear of it.</summary>
    public void LoseShare()
    {
        foreach ((GrainId grain, SimulatedSilo host) in _hosts.Where(_ => cluster.World.Chance(100.0 / cluster.Machines.Count)).ToArray())
        {
            _hosts.Remove(grain);
            Activation? orphan = host.Grains.Find(grain);
            host.Process.After(cluster.World.Between(0, 400), () =>
                orphan?.Deactivate(new(DeactivationReasonCode.DirectoryFailure, "Its entry is lost."))
            );
        }
    }
}
