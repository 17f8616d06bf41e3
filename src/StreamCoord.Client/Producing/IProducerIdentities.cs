namespace StreamCoord.Client.Producing;

/// <summary>Provides the producer id and epoch to a producer's senders. Safe for concurrent use.</summary>
internal interface IProducerIdentities
{
    /// <summary>The identity to send the next batch under.</summary>
    /// <param name="patience">The longest wait for a new identity.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="StreamCoordException">No identity is available.</exception>
    ValueTask<ProducerIdentity> GetAsync(TimeSpan patience, CancellationToken cancellationToken);

    /// <summary>Reports that a batch of this identity failed, whether or not it was sent.</summary>
    void Failed(ProducerIdentity? identity, BatchFailure failure);
}
