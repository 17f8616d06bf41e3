using StreamCoord.Coordination.Tree;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.ZNodes;

/// <summary>
/// Serves reads from the log for znodes that have no grain on this silo. A second read activates the grain in the background, so a scan of
/// a million znodes does not create a million grains.
/// </summary>
/// <remarks>One per silo; thread-safe. Detection of repeated reads is approximate, with both false positives and false negatives.</remarks>
internal sealed class ColdReads(TreeFeed feed, RecordLookup records, ZNodeGrains grains)
{
    private const int RememberedMax = 65_536;

    // Each cold read allocates its own copy, so larger data is shared through the grain instead.
    private const int DataBytesMax = 4 * 1024;

    // Activating a thousand grains at once delays every request by roughly ten milliseconds.
    private const int ActivatingMax = 16;

    // A direct-mapped table of path hashes; 0 is an empty slot. Unsynchronized, because errors are harmless.
    private readonly int[] _readOnce = new int[RememberedMax];

    // The number of background activations in progress. Updated with Interlocked.
    private int _activating;

    /// <summary>
    /// Starts loading the data for a read. Returns null if the data is in memory, does not exist or must be loaded by a grain. The task's
    /// result is null if compaction has just removed the record, which means that a newer one exists.
    /// </summary>
    public Task<LogData?>? TryBegin(ReadOperation operation)
    {
        if (operation is not GetDataOperation { Path: { } path })
        {
            return null;
        }
        Offset offset;
        lock (feed.Tree.Gate)
        {
            offset = feed.Tree.FindMissingData(path, DataBytesMax);
        }
        if (offset == Offset.None)
        {
            return null;
        }
        if (Volatile.Read(ref _activating) < ActivatingMax && WasReadBefore(path))
        {
            ActivateAsync(path).Ignore();
        }
        return ReadAsync(offset);
    }

    /// <summary>Loads the data that a read is missing. Returns the data, or null if it was loaded into a grain.</summary>
    public async Task<LogData?> BringAsync(ReadOperation operation, string missingPath)
    {
        if (TryBegin(operation) is { } reading)
        {
            return await reading;
        }
        await grains.Find(missingPath).Activate();
        return null;
    }

    /// <summary>Activates a znode's grain and pins it for a watch.</summary>
    public Task PinAsync(string path) => grains.Find(path).Pin();

    private async Task<LogData?> ReadAsync(Offset offset) =>
        await records.FindValueAsync(offset) is { } value ? LogData.In(offset, value) : null;

    private async Task ActivateAsync(string path)
    {
        Interlocked.Increment(ref _activating);
        try
        {
            await grains.Find(path).Activate();
        }
        finally
        {
            Interlocked.Decrement(ref _activating);
        }
    }

    // A hit clears the entry, so that the next read does not request a second activation.
    private bool WasReadBefore(string path)
    {
        int hash = path.GetHashCode(StringComparison.Ordinal) | 1;
        ref int remembered = ref _readOnce[(uint)hash / 2 % RememberedMax];
        bool isKnown = remembered == hash;
        remembered = isKnown ? 0 : hash;
        return isKnown;
    }
}
