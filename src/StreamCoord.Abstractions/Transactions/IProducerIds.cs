namespace StreamCoord.Transactions;

/// <summary>Allocates producer ids that are unique in the cluster and never reused. Thread-safe.</summary>
internal interface IProducerIds
{
    /// <summary>Allocates an id; null if none is available now.</summary>
    Task<long?> NextAsync();
}
