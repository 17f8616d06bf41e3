using Orleans.Runtime.Services;

namespace StreamCoord.Grains.Replicas;

/// <summary>The client for the <see cref="IReplicaService"/> of other silos. Thread-safe.</summary>
internal sealed class ReplicaClient(IServiceProvider services) : GrainServiceClient<IReplicaService>(services)
{
    /// <summary>The service of a silo.</summary>
    public IReplicaService Of(SiloAddress silo) => GetGrainService(silo);
}
