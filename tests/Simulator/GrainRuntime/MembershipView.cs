using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using Orleans.Metadata;

namespace StreamCoord.Simulator.GrainRuntime;

/// <summary>What one silo has read from the <see cref="MembershipTable"/>. A silo that finds itself dead ends, and is restarted.</summary>
internal sealed class MembershipView(BrokerSilo silo) : IClusterMembershipService, IClusterManifestProvider, ILocalSiloDetails
{
    private readonly Cluster _cluster = silo.Cluster;
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public ClusterMembershipSnapshot CurrentSnapshot { get; private set; } = silo.Cluster.Members.Current;

    public IAsyncEnumerable<ClusterMembershipSnapshot> MembershipUpdates => FollowAsync();

    public ClusterManifest Current { get; private set; } = ManifestOf(silo.Cluster);

    public IAsyncEnumerable<ClusterManifest> Updates => throw NotSimulated.Member();

    public GrainManifest LocalGrainManifest { get; } = silo.Machine.IsOlder ? GrainClasses.OlderManifest : GrainClasses.Manifest;

    public string Name => $"{silo.Replica.Node}";

    public string ClusterId => _cluster.Store.ClusterId;

    public string DnsHostName => $"node{Name}";

    public SiloAddress SiloAddress => silo.Address;

    public SiloAddress GatewayAddress => silo.Address;

    public void Become(SiloStatus status)
    {
        if (silo.Process.IsAlive)
        {
            _cluster.Members.Set(silo, status);
            Read();
        }
    }

    public void KeepReading()
    {
        if (_cluster.AllMachines.Any(other => other != silo.Machine && _cluster.Network.Connects(other, silo.Machine)))
        {
            Read();
        }
        silo.Process.After(_cluster.World.Between(10, 400), KeepReading);
    }

    public ValueTask Refresh(MembershipVersion minimumVersion = default, CancellationToken cancellationToken = default)
    {
        silo.Process.Run(Read);
        return default;
    }

    public Task<bool> TryKill(SiloAddress siloAddress) => throw NotSimulated.Member();

    private static ClusterManifest ManifestOf(Cluster cluster) =>
        new(
            new MajorMinorVersion(cluster.Members.Current.Version.Value, 0),
            cluster
                .Members.Current.Members.Values.Where(member => member.Status == SiloStatus.Active)
                .ToImmutableDictionary(
                    member => member.SiloAddress,
                    member => ((BrokerSilo)cluster.Find(member.SiloAddress)).View.LocalGrainManifest
                )
        );

    private void Read()
    {
        if (_cluster.Members.IsDead(silo) && !silo.IsStopping)
        {
            silo.Machine.Kill();
            _cluster.World.After(1_000, silo.Machine.Start);
        }
        else if (CurrentSnapshot != _cluster.Members.Current)
        {
            (CurrentSnapshot, Current) = (_cluster.Members.Current, ManifestOf(_cluster));
            _changed.SetResult();
            _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
            silo.Calls.FailCallsToDeadSilos();
        }
    }

    private async IAsyncEnumerable<ClusterMembershipSnapshot> FollowAsync([EnumeratorCancellation] CancellationToken stop = default)
    {
        while (true)
        {
            Task changed = _changed.Task;
            yield return CurrentSnapshot;
            await changed.WaitAsync(stop);
        }
    }
}
