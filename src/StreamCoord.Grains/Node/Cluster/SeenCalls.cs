namespace StreamCoord.Grains.Cluster;

/// <summary>
/// The ids of the latest calls of apps, each with the silo at which it entered the cluster. Memory only, and at most 6 MB. Thread-safe.
/// </summary>
/// <remarks>An app's ids are consecutive, so one entry has a bit for each of 64 calls.</remarks>
/// <param name="entriesMax">The size of each of two generations. The older is forgotten when the newer is full.</param>
internal sealed class SeenCalls(int entriesMax = 75_000)
{
    private const long AnySilo = 0;

    // Guards both generations.
    private readonly Lock _lock = new();
    private Dictionary<(long Block, long Silo), ulong> _newer = [];
    private Dictionary<(long Block, long Silo), ulong> _older = [];

    /// <summary>Notes a call. Returns false, and notes nothing, if another copy of it came first.</summary>
    /// <param name="call">The call's id.</param>
    /// <param name="silo">Identifies the silo that has received this copy from the app. Not zero.</param>
    /// <param name="isForwarded">True if that silo has already accepted the copy. It may make several calls for it.</param>
    public bool TryAdd(long call, long silo, bool isForwarded)
    {
        (long block, ulong bit) = (call >> 6, 1ul << (int)(call & 63));
        lock (_lock)
        {
            if (Has(AnySilo))
            {
                return isForwarded && Has(silo);
            }
            if (_newer.Count + 2 > entriesMax)
            {
                (_older, _newer) = (_newer, _older);
                _newer.Clear();
            }
            _newer[(block, AnySilo)] = _newer.GetValueOrDefault((block, AnySilo)) | bit;
            _newer[(block, silo)] = _newer.GetValueOrDefault((block, silo)) | bit;
            return true;
        }

        bool Has(long via) => ((_newer.GetValueOrDefault((block, via)) | _older.GetValueOrDefault((block, via))) & bit) != 0;
    }
}
