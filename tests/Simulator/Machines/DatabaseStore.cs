using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.QuorumStore;
using StreamCoord.Grains.Recovery;

namespace StreamCoord.Simulator.Machines;

/// <summary>Hides that a quorum stands in for PostgreSQL, so that the silos do not manage its one voter.</summary>
internal sealed class DatabaseStore(QuorumClusterStore quorum) : IClusterStore
{
    public string Name => "database";

    public bool IsShared => true;

    public ILeadershipTable Leadership => quorum.Leadership;

    public IRecoveryTable Recovery => quorum.Recovery;

    public IFinalLogTable FinalLogs => quorum.FinalLogs;

    public Task<Incarnation?> EnterAsync(string clusterId, ReplicaId replica) => quorum.EnterAsync(clusterId, replica);

    public Task<IReadOnlyList<ReplicaId>> ListDirectoriesAsync() => quorum.ListDirectoriesAsync();

    public Task<byte[]> AgreeOnLoginSecretAsync() => quorum.AgreeOnLoginSecretAsync();

    public Task<IReadOnlyList<StoredGrain>> ListGrainsAsync() => quorum.ListGrainsAsync();

    public void AddProviders(ISiloBuilder silo) => quorum.AddProviders(silo);
}
