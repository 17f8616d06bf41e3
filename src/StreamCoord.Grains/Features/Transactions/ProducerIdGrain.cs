using Orleans.Concurrency;
using StreamCoord.Grains.Cluster;
using StreamCoord.Transactions;

namespace StreamCoord.Grains.Transactions;

/// <summary>Allocates producer ids on this silo for external clients. Stateless.</summary>
[Reentrant, SiloLocalPlacement, GrainType("producerid")]
internal sealed class ProducerIdGrain(IProducerIds ids) : Grain, IProducerIdGrain
{
    /// <inheritdoc/>
    public async Task<ProducerReply> Next() =>
        await ids.NextAsync() is { } producerId
            ? new ProducerReply(ErrorCode.None, null, producerId, 0)
            : ProducerReply.Refused(ErrorCode.CoordinatorNotAvailable, "Could not allocate a producer id. Try again.");
}
