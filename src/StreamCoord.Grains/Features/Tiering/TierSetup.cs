using StreamCoord.Log.Tiering;

namespace StreamCoord.Grains.Tiering;

/// <summary>A silo's tier, as its options and its data directory define it. Immutable.</summary>
/// <param name="Location">The directory or bucket, for messages.</param>
/// <param name="Store">Its objects as they are stored. Only claims and markers, which are never encrypted, use it directly.</param>
/// <param name="Options">The options.</param>
/// <param name="RestoredZxid">The last transaction of the backup that this data directory was restored from, or 0.</param>
/// <param name="RememberOwner">Stores the cluster's folder in the data directory, so that the next startup can check the location.</param>
internal sealed record TierSetup(
    string Location,
    IObjectStore Store,
    TierOptions Options,
    long RestoredZxid,
    Func<string, Task> RememberOwner
)
{
    /// <summary>The folder that the data directory has stored, or null. The startup has looked for it.</summary>
    public string? KnownOwner { get; init; }

    /// <summary>The object that proves that a location has a cluster's folder.</summary>
    public static string MarkerOf(string owner) => $"{owner}/cluster";

    public static string DescribeMismatch(string location, string owner) =>
        $"The tier '{location}' lacks '{MarkerOf(owner)}', so it is not the one that this cluster uses. "
        + "Give all silos the same bucket and prefix, or a directory that they share. To move a tier, copy all its objects.";
}
