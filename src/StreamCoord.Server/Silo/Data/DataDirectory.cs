using System.Globalization;
using System.Text.Json;
using StreamCoord.Grains.Backups;
using StreamCoord.Grains.Cluster;
using StreamCoord.Log;
using StreamCoord.Log.Space;
using StreamCoord.Log.Storage;
using StreamCoord.Quorum.Storage;
using StreamCoord.Silo.Options;
using StreamCoord.Silo.Securing;

namespace StreamCoord.Silo.Data;

/// <summary>
/// The silo's data directory, locked and checked for format version and node id. Owns the lock, the format version, the identity and
/// <c>endpoints.json</c>, but not the logs or the database. Writes are durable on return. Not thread-safe.
/// </summary>
internal sealed class DataDirectory : IDisposable
{
    public const string DatabaseName = "streamcoord.db";

    /// <summary>The newest directory format that this build supports.</summary>
    private const int FormatVersionMax = LogLayout.FormatVersionWithWalPair;

    /// <summary>The free space needed for the embedded database, the first records of a log and a checkpoint.</summary>
    private const long FirstRoomBytes = 4 * 1_048_576;

    /// <summary>The free space needed for a restart, until the silo watches its disk and releases its reserve as needed.</summary>
    private const long RestartRoomBytes = 1_048_576;

    private const string RoomProbeFileName = "room.tmp";
    private const string FormatFileName = LogLayout.FormatFileName;
    private const string IdentityFileName = "identity.json";
    private const string EndpointsFileName = "endpoints.json";

    /// <summary>The entries that initialization may leave in a directory without an identity.</summary>
    private static readonly HashSet<string> HarmlessNames =
    [
        DirectoryLock.FileName,
        DirectoryLock.HolderFileName,
        FormatFileName,
        $"{FormatFileName}.tmp",
        $"{IdentityFileName}.tmp",
        SecurityFiles.DefaultName,
        $"{SecurityFiles.DefaultName}.tmp",
    ];

    /// <summary>Additional entries allowed when a backup was unpacked into the directory.</summary>
    private static readonly HashSet<string> RestoredNames = [RestoredBackup.FileName, LogLayout.Root, BackupCopies.FilesRoot];

    private readonly DirectoryLock _lock;

    private DataDirectory(string path, DirectoryLock @lock, DirectoryIdentity identity)
    {
        Path = path;
        _lock = @lock;
        Identity = identity;
    }

    /// <summary>The directory's full path.</summary>
    public string Path { get; }

    /// <summary>The cluster and node that the directory belongs to.</summary>
    public DirectoryIdentity Identity { get; }

    /// <summary>The embedded database's file.</summary>
    public string DatabasePath => System.IO.Path.Combine(Path, DatabaseName);

    /// <summary>Whether the directory belongs to a cluster without a database.</summary>
    public bool HasQuorum => DiskPaths.Exists(System.IO.Path.Combine(Path, QuorumFile.Name));

    private string EndpointsPath => System.IO.Path.Combine(Path, EndpointsFileName);

    /// <summary>Opens the directory, creating it if needed.</summary>
    /// <param name="node">The directory path and node id.</param>
    /// <param name="cluster">The expected cluster id, if configured.</param>
    /// <param name="newClusterId">The cluster id for a new directory if none is configured; null to generate one.</param>
    /// <param name="time">The clock.</param>
    /// <exception cref="StartRefusedException">
    /// The directory is in use, has a newer format, belongs to another silo, or is not writable.
    /// </exception>
    public static DataDirectory Open(NodeOptions node, ClusterSettings cluster, string? newClusterId, TimeProvider time)
    {
        string path = node.DataDirectory;
        try
        {
            new PhysicalDisk().CreateRoot(path);
            long roomBytes = HasIdentity(node) ? RestartRoomBytes : FirstRoomBytes;
            DirectoryLock @lock = DirectoryLock.Take(path, time, () =>
                new DiskReserve(new PhysicalDisk(), path).MakeRoom(roomBytes + roomBytes / 4)
            );
            try
            {
                CheckFormat(path);
                CheckRoom(path, roomBytes);
                var directory = new DataDirectory(
                    path,
                    @lock,
                    ReadIdentity(path, node, cluster)
                        ?? CreateIdentity(path, node, cluster.ClusterId ?? newClusterId ?? ClusterSettings.NewClusterId())
                );
                directory.RemoveEndpoints();
                SystemFiles.FinishDeletions(path);
                // A crash can come between the deletion of a topic's last partition and that of its folder.
                new PhysicalDisk().DeleteEmptyDirectoriesIn(System.IO.Path.Combine(path, LogLayout.Root));
                return directory;
            }
            catch
            {
                @lock.Dispose();
                throw;
            }
        }
        catch (IOException failure) when (OperatingSystem.IsWindows() && DirectoryLock.IsHeldByAnother(failure))
        {
            throw new StartRefusedException($"The data directory '{path}' cannot be used: {failure.Message} Exclude it from virus scans.");
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw Unusable(path, failure);
        }
    }

    /// <summary>Whether a silo has already initialized the directory.</summary>
    public static bool HasIdentity(NodeOptions node) => Contains(node.DataDirectory, IdentityFileName);

    /// <summary>Looks for a file in a directory that is not open yet.</summary>
    /// <exception cref="StartRefusedException">The directory cannot be read.</exception>
    public static bool Contains(string path, string name)
    {
        try
        {
            return DiskPaths.Exists(System.IO.Path.Combine(path, name));
        }
        catch (IOException failure)
        {
            throw Unusable(path, failure);
        }
    }

    /// <summary>Writes the name and host:port of each listener for other programs to read.</summary>
    public void WriteEndpoints(Dictionary<string, string> endpoints) =>
        AtomicFile.Write(EndpointsPath, JsonSerializer.SerializeToUtf8Bytes(endpoints, DataJson.Default.DictionaryStringString));

    /// <summary>Deletes the file written by <see cref="WriteEndpoints"/>.</summary>
    public void RemoveEndpoints()
    {
        var disk = new PhysicalDisk();
        disk.Delete(EndpointsPath);
        disk.Delete(System.IO.Path.Combine(Path, ToolProfile.FileName));
    }

    /// <summary>Renames a file, if it exists, whose contents have moved to another store.</summary>
    public void Retire(string name)
    {
        string file = System.IO.Path.Combine(Path, name);
        if (DiskPaths.Exists(file))
        {
            var disk = new PhysicalDisk();
            disk.Rename(file, file + SqliteToPostgresMigration.MovedSuffix);
            disk.FlushDirectory(Path);
        }
    }

    public void Dispose() => _lock.Dispose();

    private static StartRefusedException Unusable(string path, Exception failure) =>
        new($"The data directory '{path}' cannot be used: {failure.Message} Set StreamCoord:DataDirectory to a writable directory.");

    // Check early, or a full disk would stop the silo after it had joined the cluster.
    private static void CheckRoom(string path, long roomBytes)
    {
        string probe = System.IO.Path.Combine(path, RoomProbeFileName);
        try
        {
            new PhysicalDisk()
                .Retry(() => File.OpenHandle(probe, FileMode.Create, FileAccess.Write, preallocationSize: roomBytes))
                .Dispose();
        }
        catch (IOException failure)
        {
            throw new StartRefusedException(
                $"The disk of the data directory '{path}' lacks the {roomBytes / 1_048_576} MiB of free space needed to start: "
                    + $"{failure.Message} Free some space, or move the directory to a larger disk."
            );
        }
        finally
        {
            new PhysicalDisk().Delete(probe);
        }
    }

    private static void CheckFormat(string path)
    {
        string file = System.IO.Path.Combine(path, FormatFileName);
        if (!DiskPaths.Exists(file))
        {
            return;
        }
        string text = PlainFiles.ReadText(file).Trim();
        if (!int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out int version) || version < 1)
        {
            throw new StartRefusedException(
                $"'{file}' is damaged: it holds no version number. Restore it from a backup of the data directory."
            );
        }
        if (version > FormatVersionMax)
        {
            throw new StartRefusedException(
                $"The data directory '{path}' has format version {version}, but this build supports versions up to {FormatVersionMax}. "
                    + "Run the newer build that wrote it (dotnet tool update --global streamcoord), "
                    + "or restore a backup from before the upgrade into an empty directory."
            );
        }
        if (LogLayout.WalFileNamesOf(version).FirstOrDefault(name => !DiskPaths.Exists(System.IO.Path.Combine(path, name))) is { } missing)
        {
            throw new StartRefusedException(
                $"The data directory '{path}' has format version {version}, but its write-ahead log '{missing}' is missing. "
                    + $"Restore that file. To start without the log's records, write {LogLayout.FormatVersion} to '{file}'."
            );
        }
    }

    private static DirectoryIdentity? ReadIdentity(string path, NodeOptions node, ClusterSettings cluster)
    {
        string file = System.IO.Path.Combine(path, IdentityFileName);
        if (!DiskPaths.Exists(file))
        {
            return null;
        }
        DirectoryIdentity identity;
        try
        {
            identity = JsonSerializer.Deserialize(PlainFiles.ReadBytes(file), DataJson.Default.DirectoryIdentity)
                ?? throw new JsonException();
        }
        catch (JsonException)
        {
            throw new StartRefusedException(
                $"'{file}' is damaged: it does not contain a valid identity. Restore it from a backup of the data directory."
            );
        }
        if (identity.NodeId != node.NodeId.Value)
        {
            throw new StartRefusedException(
                $"The data directory '{path}' belongs to node {identity.NodeId}, and StreamCoord:NodeId is {node.NodeId}. "
                    + $"Correct this option or StreamCoord:DataDirectory."
            );
        }
        if (cluster.ClusterId is not null && cluster.ClusterId != identity.ClusterId)
        {
            throw new StartRefusedException(
                $"The data directory '{path}' belongs to cluster {identity.ClusterId}, "
                    + $"and StreamCoord:Cluster:ClusterId is {cluster.ClusterId}. Correct this option or StreamCoord:DataDirectory."
            );
        }
        return identity;
    }

    private static DirectoryIdentity CreateIdentity(string path, NodeOptions node, string clusterId)
    {
        bool isRestored = DiskPaths.Exists(System.IO.Path.Combine(path, RestoredBackup.FileName));
        string? foreign = DiskPaths
            .List(path)
            .Select(entry => entry.Name)
            .FirstOrDefault(name =>
                !SystemFiles.Contains(name) && !HarmlessNames.Contains(name) && !(isRestored && RestoredNames.Contains(name))
            );
        if (foreign is not null)
        {
            throw new StartRefusedException(
                $"The data directory '{path}' has no {IdentityFileName}, but contains other files such as '{foreign}'. "
                    + $"Set StreamCoord:DataDirectory to an empty directory or an existing data directory."
            );
        }
        var identity = new DirectoryIdentity(clusterId, node.NodeId.Value, Guid.NewGuid());
        AtomicFile.Write(System.IO.Path.Combine(path, FormatFileName), LogLayout.FormatFileOf(LogLayout.FormatVersion));
        AtomicFile.Write(
            System.IO.Path.Combine(path, IdentityFileName),
            JsonSerializer.SerializeToUtf8Bytes(identity, DataJson.Default.DirectoryIdentity)
        );
        return identity;
    }
}
