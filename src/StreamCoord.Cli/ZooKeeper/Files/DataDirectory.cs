using System.Text.RegularExpressions;
using StreamCoord.Log.Storage;
using StreamCoord.Protocol.ZooKeeper;
using StreamCoord.ZNodes.Copies;

namespace StreamCoord.Cli.ZooKeeper.Files;

/// <summary>The state of a ZooKeeper server according to its files.</summary>
/// <param name="ZNodes">All znodes by path, including ephemerals.</param>
/// <param name="Zxid">The newest transaction.</param>
/// <param name="Snapshot">The file that the replay began with; null if the logs have every transaction.</param>
/// <param name="Replayed">The number of transactions after it.</param>
/// <param name="Warnings">What was irregular, without showing that anything is lost.</param>
internal sealed record StoredState(
    IReadOnlyDictionary<string, WholeZNode> ZNodes,
    Zxid Zxid,
    string? Snapshot,
    long Replayed,
    IReadOnlyList<string> Warnings
);

/// <summary>
/// Recovers a ZooKeeper's state from its newest intact snapshot and its logs. Only reads. Reports errors as <see cref="CliException"/>.
/// </summary>
internal sealed partial class DataDirectory
{
    private const string Remedy =
        "Copy all files again, or use those of another server. If ZooKeeper can start with these, start and stop it once without clients.";

    private readonly List<string> _warnings = [];
    private readonly CancellationToken _stop;

    private DataDirectory(CancellationToken stop) => _stop = stop;

    /// <summary>Reads on a thread of its own. Each directory may be given with or without its version-2.</summary>
    public static Task<StoredState> ReadAsync(string dataDirectory, string? logDirectory, CancellationToken stop) =>
        Task.Factory.StartNew(
            () => new DataDirectory(stop).Read(dataDirectory, logDirectory ?? dataDirectory),
            stop,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default
        );

    private StoredState Read(string dataDirectory, string logDirectory)
    {
        List<DataFile> snapshots = List(dataDirectory, "snapshot");
        List<DataFile> logs = List(logDirectory, "log");
        if (logs.Count == 0)
        {
            throw Damaged(
                snapshots.Count == 0
                    ? $"'{dataDirectory}' has no snapshots or transaction logs. Give the dataDir of zoo.cfg."
                    : $"'{logDirectory}' has no transaction logs, and a snapshot alone is incomplete. "
                        + "Give the dataLogDir of zoo.cfg with --log-dir."
            );
        }
        (StoredTree tree, DataFile? snapshot) = ReadNewest(snapshots);
        // ZooKeeper 3.4 writes no snapshot at first.
        if (snapshot is null && logs[0].Zxid is not { Epoch.Value: 0 or 1, Counter: 1 })
        {
            throw Damaged($"'{dataDirectory}' has no intact snapshot, and the logs begin only at {logs[0].Zxid}. {Remedy}");
        }
        LogReplay replay = Replay(tree, snapshot?.Zxid ?? Zxid.Zero, logs);
        // A snapshot at the start of an epoch is named after no transaction.
        Zxid known = Zxid.Max(tree.Newest, snapshots.FindLast(file => file.Zxid.Counter > 0)?.Zxid ?? Zxid.Zero);
        if (known > replay.Applied)
        {
            throw Damaged($"The logs in '{logDirectory}' end at {replay.Logged}, but the snapshots reach {known}. {Remedy}");
        }
        if (tree.FindIncomplete() is { } path)
        {
            throw Damaged($"The files lack the parent or the ACL of {path}. {Remedy}");
        }
        if (replay.Logged < tree.Newest)
        {
            _warnings.Add($"The logs in '{logDirectory}' are older than the snapshot. Check that zoo.cfg names no other dataLogDir.");
        }
        return new StoredState(tree.ZNodes, replay.Applied, snapshot?.Path, replay.Count, _warnings);
    }

    private (StoredTree Tree, DataFile? Snapshot) ReadNewest(IEnumerable<DataFile> snapshots)
    {
        foreach (DataFile snapshot in snapshots.Reverse())
        {
            try
            {
                using Stream file = snapshot.Open();
                return (SnapshotFile.Read(file, Path.GetExtension(snapshot.Path), _stop), snapshot);
            }
            catch (InvalidDataException damage)
            {
                _warnings.Add($"'{snapshot.Path}' was skipped: {CliException.SentenceOf(damage)}");
            }
        }
        return (new StoredTree(), null);
    }

    private LogReplay Replay(StoredTree tree, Zxid snapshot, List<DataFile> logs)
    {
        var replay = new LogReplay(tree, snapshot);
        // A log is named after its first transaction, so one that began before the snapshot may continue after it.
        foreach (DataFile log in logs.Skip(logs.FindLastIndex(log => log.Zxid <= snapshot)))
        {
            try
            {
                using Stream file = log.Open();
                if (!LogFile.Read(file, replay.Apply, _stop))
                {
                    _warnings.Add($"'{log.Path}' ends with an unfinished write, as after a crash. That write was left out.");
                }
            }
            catch (Exception damage) when (damage is InvalidDataException or JuteFormatException)
            {
                throw Damaged($"'{log.Path}' cannot be replayed: {damage.Message} {Remedy}");
            }
        }
        return replay;
    }

    private static List<DataFile> List(string directory, string kind)
    {
        string found = DiskPaths.IsDirectory(directory)
            ? Array.Find([Path.Combine(directory, "version-2")], DiskPaths.Exists) ?? directory
            : throw CliException.Usage($"'{directory}' is not a directory. Give the dataDir and dataLogDir of zoo.cfg, or copies of them.");
        return
        [
            .. from path in Directory.EnumerateFiles(found, $"{kind}.*")
            let name = FileName().Match(Path.GetFileName(path))
            where name.Success
            let zxid = new Zxid(Convert.ToInt64(name.Groups["zxid"].Value, 16))
            orderby zxid
            select new DataFile(path, zxid),
        ];
    }

    private CliException Damaged(string problem) =>
        new(ExitCodes.Damaged, string.Join(' ', [.. _warnings, problem, "Nothing was imported."]));

    [GeneratedRegex(@"^\w+\.(?<zxid>[0-9a-f]{1,16})(\.gz|\.snappy)?$")]
    private static partial Regex FileName();

    private sealed record DataFile(string Path, Zxid Zxid)
    {
        public FileStream Open() => new(Path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
    }
}
