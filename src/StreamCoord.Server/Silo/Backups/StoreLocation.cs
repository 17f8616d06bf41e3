using StreamCoord.Grains.Backups;
using StreamCoord.Log.Storage;
using StreamCoord.Silo.Options;

namespace StreamCoord.Silo.Backups;

/// <summary>Chooses the kind of store that a location names.</summary>
internal static class StoreLocation
{
    /// <summary>The forms of a location, for help and messages.</summary>
    public const string Forms = "a directory, s3://bucket/prefix or azure://container/prefix";

    /// <summary>Returns the store at a location, without accessing it.</summary>
    /// <exception cref="StartRefusedException">The location or an option of its store is wrong.</exception>
    public static IBackupStore Open(string location, SettingsReader settings, string use = "backup") =>
        location.TrimStart().StartsWith("azure:", StringComparison.OrdinalIgnoreCase)
            ? AzureLocation.Open(location.Trim(), AzureSettings.Read(settings), use)
            : Open(location, S3Settings.Read(settings), use);

    /// <summary>Returns a bucket or a directory, without accessing it.</summary>
    /// <exception cref="StartRefusedException">The location or an S3 option is wrong.</exception>
    public static IBackupStore Open(string location, S3Settings s3, string use = "backup") =>
        string.IsNullOrWhiteSpace(location) ? throw new StartRefusedException($"The {use} location is empty. Name {Forms}.")
        : location.Contains("://", StringComparison.Ordinal) || location.StartsWith("s3:", StringComparison.OrdinalIgnoreCase)
            ? BucketStore.Parse(location.Trim(), s3, use)
        : IsFile(location) ? throw new StartRefusedException($"The {use} location '{location}' is a file. Name a directory.")
        : new DirectoryStore(Path.GetFullPath(location));

    private static bool IsFile(string location)
    {
        try
        {
            return DiskPaths.Exists(location) && new FileInfo(location).LinkTarget is null && !DiskPaths.IsDirectory(location);
        }
        catch (IOException)
        {
            // A mount that has failed must not keep a silo from starting. Each call of the store reports it.
            return false;
        }
    }
}
