using System.CommandLine;
using System.Globalization;
using System.Text.Json.Nodes;
using StreamCoord.Api.Models;
using StreamCoord.Cli.Backups;
using StreamCoord.Cli.Output;
using StreamCoord.Cli.ZNodes;
using StreamCoord.Grains.Backups;
using StreamCoord.Silo.Options;

namespace StreamCoord.Cli.Commands;

/// <summary>Lists, verifies and restores stored backups. Only the restore of one topic or subtree needs a running silo.</summary>
internal static class RestoreCommands
{
    private static readonly Argument<string> Location = new("location") { Description = "A directory, or an s3:// or azure:// location." };
    private static readonly Argument<string> Source = new("source")
    {
        Description = "An archive, as a file or s3://bucket/prefix/name.tar. A directory or prefix selects its newest backup.",
    };
    private static readonly Option<DirectoryInfo?> Data = new("--data")
    {
        Description = "Restore everything into this data directory, which must be new or empty.",
    };
    private static readonly Option<string?> Topic = new("--topic") { Description = "Restore this topic into the running cluster." };
    private static readonly Option<string?> Subtree = new("--path")
    {
        Description = "Restore this znode and all below it into the running cluster.",
    };
    private static readonly Option<string?> As = new("--as")
    {
        Description = "The new name of the topic, or the new path. It must not exist. Default: the original.",
    };
    private static readonly Option<string?> At = new("--at")
    {
        Description = "Select the newest backup that had begun by this time, such as 2026-01-31T12:00:00Z, or 2h for two hours ago.",
    };
    private static readonly Option<bool> Every = new("--all") { Description = "Verify every backup in the directory or prefix." };
    private static readonly Option<bool> AcceptDamage = new("--accept-damage")
    {
        Description = "Restore a complete archive even if it is damaged. The damaged records are lost, and it exits with 4.",
    };
    private static readonly Option<string?> Tier = new("--tier")
    {
        Description = "The tier that a scheduled backup refers to. Default: Tier:Location, or else where the backup is.",
    };
    private static readonly Option<bool> Quick = new("--quick")
    {
        Description = "Only check that the tier has each object, instead of downloading it.",
    };
    private static readonly Option<string?> Config = new("--config")
    {
        Description = "A silo's configuration file with the Backup options. Default: streamcoord.json and the environment.",
    };

    public static CommandGroup All() =>
        new(
            "backups",
            "List, verify and restore stored backups.",
            [
                (new Command("list", "List the scheduled backups in a directory or bucket, oldest first.") { Location, Config }, ListAsync),
                (
                    new Command("verify", "Read a backup and check that it is complete and intact, with its records in the tier.")
                    {
                        Source,
                        At,
                        Every,
                        Tier,
                        Quick,
                        Config,
                    },
                    VerifyAsync
                ),
                (
                    new Command("restore", "Restore a backup into an empty data directory, or a topic or znodes into a cluster.")
                    {
                        Source,
                        At,
                        Data,
                        Topic,
                        Subtree,
                        As,
                        Tier,
                        AcceptDamage,
                        LossConfirmation.Yes,
                        Config,
                    },
                    RestoreAsync
                ),
            ]
        );

    private static async Task<int> ListAsync(Invocation call)
    {
        StoredBackup[] backups = await ListInOrderAsync(call, OpenStore(call, call.Value(Location)));
        var columns = new Columns("NAME", "TAKEN", "BYTES");
        JsonArray json = [];
        foreach (StoredBackup backup in backups)
        {
            columns.Add(backup.Name, backup.TakenAt.ToString("u", CultureInfo.InvariantCulture), backup.SizeBytes);
            json.Add(
                new JsonObject
                {
                    ["name"] = backup.Name,
                    ["cluster_id"] = backup.ClusterId,
                    ["taken_at"] = backup.TakenAt,
                    ["size_bytes"] = backup.SizeBytes,
                }
            );
        }
        call.Print(json, () => columns.WriteTo(call.Out));
        return ExitCodes.Done;
    }

    private static async Task<int> VerifyAsync(Invocation call)
    {
        (IBackupStore store, string[] names) = await FindAsync(call, call.Value(Every));
        var verifier = new BackupVerifier(store, OpenTier(call, store), call.Value(Quick));
        JsonArray json = [];
        int code = ExitCodes.Done;
        foreach (string name in names)
        {
            string? problem;
            using (var progress = new ArchiveProgress(call.Terminal, "Verifying"))
            {
                try
                {
                    problem = await verifier.FindProblemAsync(name, progress.Show, call.Stop);
                }
                catch (IOException) when (call.Value(Every))
                {
                    if (await HasExpiredAsync(call, store, name))
                    {
                        continue;
                    }
                    throw;
                }
            }
            if (problem is not null && call.Value(Every) && await HasExpiredAsync(call, store, name))
            {
                continue;
            }
            code = problem is null ? code : ExitCodes.Damaged;
            json.Add(new JsonObject { ["name"] = name, ["problem"] = problem });
            if (!call.IsJson)
            {
                string unread = call.Value(Quick) ? " Its objects exist, but their contents were not read." : "";
                call.Out.WriteLine(problem is null ? $"{name} is intact.{unread}" : $"{name} is damaged. {problem}");
            }
        }
        call.Print(json, () => { });
        return code;
    }

    // The schedule may delete a backup, and its objects, while the others are verified.
    private static async Task<bool> HasExpiredAsync(Invocation call, IBackupStore store, string name)
    {
        bool hasExpired =
            Path.GetFileName(call.Value(Source)) != name && !(await store.ListAsync(call.Stop)).Any(each => each.Name == name);
        if (hasExpired)
        {
            call.Terminal.Note($"{name} has been deleted meanwhile.");
        }
        return hasExpired;
    }

    private static Task<int> RestoreAsync(Invocation call) =>
        (call.Value(Data), call.Value(Topic), call.Value(Subtree)) switch
        {
            (null, _, _) when call.Value(AcceptDamage) => throw CliException.Usage("--accept-damage needs --data."),
            (_, null, _) when call.Value(Tier) is not null => throw CliException.Usage("--tier needs --topic."),
            (_, null, null) when call.Value(As) is not null => throw CliException.Usage("--as needs --topic or --path."),
            ({ } data, null, null) => UnpackAsync(call, data.FullName),
            (null, { } topic, null) => RestoreTopicAsync(call, topic, call.Value(As) ?? topic),
            (null, null, { } path) => RestoreSubtreeAsync(call, SubtreeMove.Parse(path, call.Value(As))),
            _ => throw CliException.Usage("Specify one of --data, --topic and --path."),
        };

    private static async Task<int> RestoreTopicAsync(Invocation call, string topic, string target)
    {
        if ((TopicName.Check(topic) ?? TopicName.Check(target)) is { } problem)
        {
            throw CliException.Usage(problem);
        }
        if (TopicName.IsInternal(topic))
        {
            throw CliException.Usage($"'{topic}' is an internal topic. Restore znodes with --path, or everything with --data.");
        }
        var cluster = new RestoreCalls(call, target);
        // Asked first, so that a taken name or a missing permission is reported before the archive is read.
        TopicRestoreStatus? unfinished = await cluster.FindUnfinishedAsync();
        (IBackupStore store, string[] names) = await FindAsync(call, takesAll: unfinished is not null);
        string name = Array.Find(names, each => unfinished is not null && RestoreId.BeganWith(unfinished.Id, each)) ?? names[^1];
        string registry = ReadSettings(call).Text("Schemas:Topic", accepted: "a topic name") ?? ArchivedSchemas.DefaultTopic;
        var older = (await ListOlderAsync(call, store, name)).Select(each =>
            (each.TakenAt, new SourceArchive(call, store, each.Name, topic))
        );
        var restore = new TopicRestore(
            call,
            new SourceArchive(call, store, name, topic, registry),
            () => OpenTier(call, store),
            cluster,
            new RestoreConflicts(call, topic, target, registry, older)
        );
        await new RestoreHold(call, store, name).RunAsync(() => restore.RunAsync(topic, unfinished));
        return ExitCodes.Done;
    }

    // Newest first. A user who names an archive has already chosen among them.
    private static async Task<IEnumerable<StoredBackup>> ListOlderAsync(Invocation call, IBackupStore store, string name) =>
        Path.GetFileName(call.Value(Source)) != name && StoredBackup.TryParse(name, 0) is { } chosen
            ? (await store.ListAsync(call.Stop))
                .Where(each => each.ClusterId == chosen.ClusterId && each.Number < chosen.Number)
                .OrderByDescending(each => each.Number)
            : [];

    private static async Task<int> RestoreSubtreeAsync(Invocation call, SubtreeMove move)
    {
        (IBackupStore store, string[] names) = await FindAsync(call, takesAll: false);
        await new RestoreHold(call, store, names[0]).RunAsync(
            new SubtreeRestore(call, new SourceArchive(call, store, names[0]), move).RunAsync
        );
        return ExitCodes.Done;
    }

    private static async Task<int> UnpackAsync(Invocation call, string directory)
    {
        (IBackupStore store, string[] names) = await FindAsync(call, takesAll: false);
        var unpacker = new BackupUnpacker(directory, call.Value(AcceptDamage));
        BackupContents backup = null!;
        using (var progress = new ArchiveProgress(call.Terminal, "Restoring"))
        {
            await new RestoreHold(call, store, names[0]).RunAsync(async () =>
                backup = await unpacker.UnpackAsync(store, names[0], progress.Show, call.Stop)
            );
        }
        var manifest = BackupManifest.Read(backup.Manifest.Span);
        string? lack =
            backup.Damage is { } damage ? $"{names[0]} is damaged. {damage} The silo logs the records that it cannot read."
            : await unpacker.Tables.FindGapAsync(manifest, files: null, call.Stop) is { } gap ? $"{names[0]} is incomplete. {gap}"
            : null;
        bool needsTier = backup.NeedsTier || unpacker.Tables.InTier(manifest).Any();
        call.Print(
            new JsonObject
            {
                ["name"] = names[0],
                ["data"] = directory,
                ["partitions"] = backup.PartitionCount,
            },
            $"Restored {backup.PartitionCount} partitions from {names[0]}. Start a silo with --data {directory}"
                + (manifest.Secured ? " --secure --secrets DIRECTORY" : "")
                + (needsTier ? " and the original cluster's --tier" : "")
        );
        if (needsTier)
        {
            call.Terminal.Note("The backup refers to objects in the tier, which were not read. 'streamcoord backups verify' checks them.");
        }
        return lack is null ? ExitCodes.Done : throw new CliException(ExitCodes.Damaged, lack);
    }

    // Returns at least one archive, and exactly one unless all are wanted.
    private static async Task<(IBackupStore Store, string[] Names)> FindAsync(Invocation call, bool takesAll)
    {
        string source = call.Value(Source);
        if (Stores.IsArchive(source))
        {
            string name = Path.GetFileName(source);
            return call.Value(At) is null
                ? (OpenStore(call, name == source ? "." : source[..^name.Length]), [name])
                : throw CliException.Usage("--at selects a backup in a directory or prefix. Name that instead of an archive.");
        }
        IBackupStore store = OpenStore(call, source);
        StoredBackup[] stored = await ListInOrderAsync(call, store);
        stored = stored is not [] && call.Value(At) is { } at ? TakenBy(stored, call.TimeOf(at), source) : stored;
        string[] newest = [.. stored.GroupBy(backup => backup.ClusterId).Select(cluster => cluster.Last().Name)];
        return newest switch
        {
            [] => throw new CliException(
                ExitCodes.Refused,
                $"'{source}' has no scheduled backups. Check the location, or name an archive."
            ),
            _ when takesAll => (store, [.. stored.Select(backup => backup.Name)]),
            [_] => (store, newest),
            _ => throw CliException.Usage(
                $"'{source}' has backups of several clusters. Name an archive; the newest are {string.Join(", ", newest)}."
            ),
        };
    }

    private static StoredBackup[] TakenBy(StoredBackup[] stored, string time, string source)
    {
        DateTimeOffset oldest = stored.Min(backup => backup.TakenAt);
        long lastMs = time switch
        {
            "earliest" => oldest.ToUnixTimeMilliseconds(),
            _ => long.TryParse(time, CultureInfo.InvariantCulture, out long ms) ? ms : long.MaxValue,
        };
        return lastMs >= oldest.ToUnixTimeMilliseconds()
            ? [.. stored.Where(backup => backup.TakenAt.ToUnixTimeMilliseconds() <= lastMs)]
            : throw new CliException(
                ExitCodes.Refused,
                $"'{source}' has no backup that old. Its oldest is from {oldest.ToString("u", CultureInfo.InvariantCulture)}. "
                    + "Choose a later time."
            );
    }

    private static async Task<StoredBackup[]> ListInOrderAsync(Invocation call, IBackupStore store) =>
        [.. (await store.ListAsync(call.Stop)).OrderBy(backup => backup.ClusterId, StringComparer.Ordinal).ThenBy(backup => backup.Number)];

    private static IBackupStore OpenTier(Invocation call, IBackupStore archives) =>
        (call.Value(Tier) ?? TierSettings.ReadLocation(ReadSettings(call))) is { } tier ? OpenStore(call, tier) : archives;

    private static SettingsReader ReadSettings(Invocation call) =>
        new(ConfigurationSources.Read(new Dictionary<string, string?> { [Flag.ConfigKey] = call.Value(Config) }));

    private static EncryptedStore OpenStore(Invocation call, string location) => Stores.Open(call, location, ReadSettings(call));
}
