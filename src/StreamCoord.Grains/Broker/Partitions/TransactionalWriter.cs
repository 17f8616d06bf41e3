namespace StreamCoord.Grains.Partitions;

/// <summary>Identifies the producer of a transactional write.</summary>
/// <param name="TransactionalId">The transactional id.</param>
/// <param name="ProducerId">The producer id.</param>
/// <param name="ProducerEpoch">The producer's epoch.</param>
/// <param name="Enters">True to add the partition to the transaction (KIP-890); false to verify that it was already added.</param>
internal readonly record struct TransactionalWriter(string TransactionalId, long ProducerId, short ProducerEpoch, bool Enters);
