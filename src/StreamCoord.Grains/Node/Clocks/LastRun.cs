using StreamCoord.Log.Storage;

namespace StreamCoord.Grains.Clocks;

/// <summary>
/// Records the wall-clock time at which a silo last ran, as the modification time of an empty file in its data directory.
/// </summary>
internal sealed class LastRun(string dataDirectory)
{
    private readonly string _path = Path.Combine(dataDirectory, "last-run");

    /// <summary>Returns the recorded time, or null if there is none.</summary>
    public DateTimeOffset? Read() => DiskPaths.Exists(_path) ? File.GetLastWriteTimeUtc(_path) : null;

    /// <summary>Records the current time.</summary>
    public void Write(DateTimeOffset now)
    {
        if (!DiskPaths.Exists(_path))
        {
            File.Create(_path).Dispose();
        }
        File.SetLastWriteTimeUtc(_path, now.UtcDateTime);
    }
}
