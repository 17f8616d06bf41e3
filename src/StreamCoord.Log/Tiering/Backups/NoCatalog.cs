namespace StreamCoord.Log.Tiering;

/// <summary>Stands in for the catalog of a store of backups, where each backup lists its own objects. Stateless.</summary>
internal sealed class NoCatalog : ITierCatalog
{
    public Task<string> FindOwnerAsync() => throw Absent();

    public Task<long> SyncAsync() => throw Absent();

    public Task<IReadOnlyList<TierPartition>> ListAsync() => throw Absent();

    public Task<TierManifest?> ReadAsync(TierPartition partition) => throw Absent();

    public Task WriteAsync(TierPartition partition, TierManifest manifest) => throw Absent();

    public Task<long> FindOldestPinAsync() => throw Absent();

    private static NotSupportedException Absent() => new("The objects of backups have no catalog.");
}
