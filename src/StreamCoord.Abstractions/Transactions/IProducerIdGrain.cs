namespace StreamCoord.Transactions;

/// <summary>Exposes <see cref="IProducerIds"/> to external idempotent producers; served by every silo. Key: 0.</summary>
/// <remarks>Calls can interleave. Retrying is safe: an undelivered id is never used.</remarks>
[Alias("StreamCoord.IProducerIdGrain")]
internal interface IProducerIdGrain : IGrainWithIntegerKey
{
    /// <summary>
    /// Allocates a cluster-wide unique producer id with epoch 0, or returns <see cref="ErrorCode.CoordinatorNotAvailable"/>.
    /// </summary>
    [Alias("Next")]
    Task<ProducerReply> Next();
}
