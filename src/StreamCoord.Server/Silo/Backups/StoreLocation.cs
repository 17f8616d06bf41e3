using StreamCoord.Grains.Backups;
using StreamCoord.Silo.Options;

namespace StreamCoord.Silo.Backups;

/// <summary>Chooses the kind of store that a location names.</summary>
internal static class StoreLocation
{
    /// <summary>Returns the store at a location, without accessing it.</summary>
    /// <exception cref="StartRefusedException">The location or an S3 option is wrong.</exception>
    public static IBackupStore Open(string location, S3Settings s3, string use = "backup") =>
        string.IsNullOrWhiteSpace(location)
            ? throw new StartRefusedException($"The {use} location is empty. Name a directory, or s3://bucket/prefix.")
        : location.Contains("://", StringComparison.Ordinal) || location.StartsWith("s3:", StringComparison.OrdinalIgnoreCase)
            ? BucketStore.Parse(location.Trim(), s3, use)
        : File.Exists(location) ? throw new StartRefusedException($"The {use} location '{location}' is a file. Name a directory.")
        : new DirectoryStore(Path.GetFullPath(location));
}
