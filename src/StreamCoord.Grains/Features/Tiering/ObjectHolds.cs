using System.Globalization;
using System.Security.Cryptography;
using StreamCoord.Log.Tiering;

namespace StreamCoord.Grains.Tiering;

/// <summary>
/// Finds what other programs are reading in a store. A reader holds a number with an object that it replaces every minute. A hold ends
/// when it has not been replaced for a while, so no two clocks are compared. Thread-safe. An instance serves one prefix at a time.
/// </summary>
internal sealed class ObjectHolds(IObjectStore store, TimeProvider time)
{
    public static readonly TimeSpan RenewalInterval = TimeSpan.FromMinutes(1);
    public static readonly TimeSpan Lifetime = TimeSpan.FromMinutes(15);

    // When this silo first listed each hold. Replaced, never changed.
    private volatile Dictionary<string, long> _seenAt = [];

    /// <summary>Returns the prefix of the holds in a folder of claims. No version takes such a key for a claim.</summary>
    public static string Among(string claims) => $"{claims}hold.";

    /// <summary>Returns the key of a new hold.</summary>
    public static string NewKey(string prefix, long number) =>
        $"{prefix}{number}-{RandomNumberGenerator.GetHexString(16, lowercase: true)}";

    /// <summary>Returns the held numbers, and removes the holds that have ended.</summary>
    public async Task<HashSet<long>> ListAsync(string prefix, CancellationToken stop)
    {
        Dictionary<string, long> listed = _seenAt = await store
            .ListFolderAsync(prefix[..(prefix.LastIndexOf('/') + 1)], stop)
            .Where(each => each.Key.StartsWith(prefix, StringComparison.Ordinal))
            .ToDictionaryAsync(each => each.Key, each => _seenAt.GetValueOrDefault(each.Key, time.GetTimestamp()), null, stop);
        HashSet<long> held = [];
        // An immutable store refuses every deletion, and has more holds after each restore.
        bool isRefused = false;
        foreach ((string key, long seenAt) in listed)
        {
            if (!long.TryParse(key[prefix.Length..].Split('-')[0], NumberStyles.None, CultureInfo.InvariantCulture, out long number))
            {
                continue;
            }
            if (time.GetElapsedTime(seenAt) < Lifetime)
            {
                held.Add(number);
            }
            else if (!isRefused)
            {
                Task deleting = store.DeleteAsync(key, stop);
                await deleting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                isRefused = !deleting.IsCompletedSuccessfully;
            }
        }
        return held;
    }
}
