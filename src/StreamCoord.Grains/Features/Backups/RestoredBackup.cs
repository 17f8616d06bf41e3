using System.Text.Json;
using StreamCoord.Grains.Leadership;
using StreamCoord.Grains.QuorumStore;
using StreamCoord.Grains.Recovery;
using StreamCoord.Grains.Storage;
using StreamCoord.Log.Storage;
using StreamCoord.Replication;

namespace StreamCoord.Grains.Backups;

/// <summary>
/// A data directory that holds an unpacked backup. The silo started on it becomes the only replica and leader of every partition, and the
/// first node of the restored cluster. Used by one caller, before the silo serves requests. Safe to interrupt and rerun.
/// </summary>
internal sealed class RestoredBackup
{
    /// <summary>The manifest's file name after the restore completes.</summary>
    private const string DoneName = "restored.json";

    private readonly string _path;
    private readonly BackupManifest _manifest;

    private RestoredBackup(string path, BackupManifest manifest) => (_path, _manifest) = (path, manifest);

    /// <summary>The manifest's file name in a data directory.</summary>
    public static string FileName => BackupManifest.FileName;

    internal BackupManifest Manifest => _manifest;

    /// <summary>The source cluster.</summary>
    public string ClusterId => _manifest.ClusterId;

    /// <summary>The number of partitions in the backup.</summary>
    public int PartitionCount => _manifest.Topics.Sum(topic => topic.Partitions.Count);

    /// <summary>Returns the backup unpacked in a directory, or null if there is none or it is already restored.</summary>
    /// <exception cref="DatabaseException">The manifest cannot be read. The message says what to do.</exception>
    public static RestoredBackup? Find(string dataDirectory)
    {
        string path = Path.Combine(dataDirectory, FileName);
        return DiskPaths.Exists(path) ? new RestoredBackup(path, Read(path, "Unpack the backup again, into an empty directory.")) : null;
    }

    /// <summary>Returns the manifest of the backup that a data directory was or is being restored from, or null.</summary>
    /// <exception cref="DatabaseException">The manifest cannot be read.</exception>
    internal static BackupManifest? FindManifest(string dataDirectory)
    {
        string done = Path.Combine(dataDirectory, DoneName);
        return Find(dataDirectory)?.Manifest
            ?? (DiskPaths.Exists(done) ? Read(done, $"Replace it with {FileName} from the restored archive.") : null);
    }

    /// <summary>
    /// Adds every partition to the leadership table, with this silo as its only replica and last leader, and stores the backup's
    /// subscriptions. Durable on completion.
    /// </summary>
    public async Task EnterAsync(Database database, ReplicaId self)
    {
        await AddRowsAsync(_manifest, new LeadershipTable(database), self, TimeProvider.System.GetUtcNow());
        await new StoredGrains(database).PutAsync(_manifest.Subscriptions ?? []);
        var disk = new PhysicalDisk();
        disk.Rename(_path, Path.Combine(Path.GetDirectoryName(_path)!, DoneName));
        disk.FlushDirectory(Path.GetDirectoryName(_path)!);
    }

    internal static async Task AddRowsAsync(BackupManifest manifest, ILeadershipTable table, ReplicaId self, DateTimeOffset now)
    {
        foreach (BackupManifest.Topic topic in manifest.Topics)
        {
            var topicId = new TopicId(topic.TopicId);
            await table.CreateAsync(topicId, 0, [.. topic.Partitions.Select(_ => new PartitionReplicas([self.Node], [self]))]);
            // The original has used more epochs since. Clients reject an older one, and notice replaced records only by a new one.
            // A coordinator's partition without an epoch is not in use, and need not be loaded.
            await table.ClaimAsync(
                [
                    .. topic
                        .Partitions.Index()
                        .Where(one => one.Item.LeaderEpoch > LeaderEpoch.Unknown.Value || !TopicName.IsInternal(topic.Name))
                        .Select(one => new Claim(
                            topicId,
                            one.Index,
                            LeaderEpoch.Unknown,
                            LostHistory.EpochAfter(new(one.Item.LeaderEpoch), manifest.TakenAt, now)
                        )),
                ],
                self
            );
        }
    }

    private static BackupManifest Read(string path, string remedy)
    {
        try
        {
            BackupManifest manifest = BackupManifest.Read(PlainFiles.ReadBytes(path));
            if (manifest.Objects is not null)
            {
                throw new DatabaseException(
                    $"'{path}' is the manifest of an incremental backup, whose records are in other objects. "
                        + "Empty the directory, and run 'streamcoord backups restore' on the backup's location."
                );
            }
            return manifest.Version <= BackupManifest.NewestVersion
                ? manifest
                : throw new DatabaseException(
                    $"'{path}' has version {manifest.Version}, but this build supports versions up to {BackupManifest.NewestVersion}. "
                        + $"Restore the backup with the newer build that took it."
                );
        }
        catch (JsonException failure)
        {
            throw new DatabaseException($"'{path}' is damaged: {failure.Message} {remedy}", failure);
        }
    }
}
