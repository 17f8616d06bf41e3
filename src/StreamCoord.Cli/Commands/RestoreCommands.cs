using System.CommandLine;
using System.Globalization;
using System.Text.Json.Nodes;
using StreamCoord.Cli.Backups;
using StreamCoord.Cli.Output;
using StreamCoord.Grains.Backups;
using StreamCoord.Silo;
using StreamCoord.Silo.Backups;
using StreamCoord.Silo.Options;

namespace StreamCoord.Cli.Commands;

/// <summary>Lists and restores stored backups, without a running silo.</summary>
internal static class RestoreCommands
{
    private static readonly Argument<string> Location = new("location") { Description = "A directory, or s3://bucket/prefix." };
    private static readonly Argument<string> Source = new("source")
    {
        Description = "An archive, as a file or s3://bucket/prefix/name.tar. A directory or prefix selects its newest backup.",
    };
    private static readonly Option<DirectoryInfo> Data = new("--data")
    {
        Description = "The data directory, which must be new or empty.",
        Required = true,
    };
    private static readonly Option<string?> Config = new("--config")
    {
        Description = "A silo's configuration file with the Backup:S3 options. Default: streamcoord.json and the AWS_* variables.",
    };

    public static CommandGroup All() =>
        new(
            "backups",
            "List and restore stored backups.",
            [
                (new Command("list", "List the scheduled backups in a directory or bucket, oldest first.") { Location, Config }, ListAsync),
                (new Command("restore", "Unpack a backup into an empty data directory.") { Source, Data, Config }, RestoreAsync),
            ]
        );

    private static async Task<int> ListAsync(Invocation call)
    {
        IReadOnlyList<StoredBackup> backups = await OpenStore(call, call.Value(Location)).ListAsync(call.Stop);
        var columns = new Columns("NAME", "TAKEN", "BYTES");
        JsonArray json = [];
        foreach (StoredBackup backup in backups.OrderBy(backup => backup.ClusterId, StringComparer.Ordinal).ThenBy(backup => backup.Number))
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

    private static async Task<int> RestoreAsync(Invocation call)
    {
        string directory = call.Value(Data)!.FullName;
        (IBackupStore store, string name) = await FindAsync(call, call.Value(Source));
        await using Stream archive = await store.OpenAsync(name, call.Stop);
        RestoredBackup backup = await BackupUnpacker.UnpackAsync(archive, directory, call.Stop);
        call.Print(
            new JsonObject
            {
                ["name"] = name,
                ["data"] = directory,
                ["partitions"] = backup.PartitionCount,
            },
            $"Restored {backup.PartitionCount} partitions from {name}. Start a silo with --data {directory}"
        );
        return ExitCodes.Done;
    }

    private static async Task<(IBackupStore Store, string Name)> FindAsync(Invocation call, string source)
    {
        if (File.Exists(source) || (source.EndsWith(".tar", StringComparison.Ordinal) && !Directory.Exists(source)))
        {
            string name = Path.GetFileName(source);
            return (OpenStore(call, name == source ? "." : source[..^name.Length]), name);
        }
        IBackupStore store = OpenStore(call, source);
        string[] newest =
        [
            .. (await store.ListAsync(call.Stop))
                .GroupBy(backup => backup.ClusterId)
                .Select(cluster => cluster.MaxBy(backup => backup.Number)!.Name),
        ];
        return newest switch
        {
            [var name] => (store, name),
            [] => throw new CliException(
                ExitCodes.Refused,
                $"'{source}' has no scheduled backups. Check the location, or name an archive."
            ),
            _ => throw CliException.Usage(
                $"'{source}' has backups of several clusters. Name an archive; the newest are {string.Join(", ", newest)}."
            ),
        };
    }

    private static IBackupStore OpenStore(Invocation call, string location)
    {
        try
        {
            var settings = new SettingsReader(
                ConfigurationSources.Read(new Dictionary<string, string?> { [Flag.ConfigKey] = call.Value(Config) })
            );
            IBackupStore store = IBackupStore.Of(location, S3Settings.Read(settings));
            return store is DirectoryStore && !Directory.Exists(location)
                ? throw new CliException(ExitCodes.Refused, $"'{location}' does not exist.")
                : store;
        }
        catch (StartRefusedException refusal)
        {
            throw CliException.Usage(refusal.Message);
        }
    }
}
