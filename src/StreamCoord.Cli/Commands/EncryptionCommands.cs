using System.CommandLine;
using StreamCoord.Cli.Backups;
using StreamCoord.Cli.Output;
using StreamCoord.Grains.Backups;
using StreamCoord.Grains.Encryption;
using StreamCoord.Log.Storage;
using StreamCoord.Silo.Backups;
using StreamCoord.Silo.Options;

namespace StreamCoord.Cli.Commands;

/// <summary>Manages the keys of backups and the tier, and decrypts archives, without a running silo.</summary>
internal static class EncryptionCommands
{
    private const string Missing = "missing";

    private static readonly Argument<string[]> Locations = new("location")
    {
        Description = "Each place with backups or a tier. Backup:Target and Tier:Location are always included.",
        Arity = ArgumentArity.ZeroOrMore,
    };
    private static readonly Argument<string> Source = new("source") { Description = "An archive, as a file or in a bucket or container." };
    private static readonly Argument<FileInfo> Target = new("file") { Description = "The plain archive, which must not exist." };
    private static readonly Option<string?> Config = new("--config")
    {
        Description = "A silo's configuration file with the Backup options. Default: streamcoord.json and the environment.",
    };

    public static CommandGroup All() =>
        new(
            null,
            "",
            [
                (new Command("add-key", "Create the key file, or add a key that encrypts from now on.") { Config }, AddKeyAsync),
                (new Command("keys", "Show which keys the stored archives and objects need.") { Locations, Config }, ListKeysAsync),
                (
                    new Command("decrypt", "Write an encrypted or incremental backup as a plain tar file.") { Source, Target, Config },
                    DecryptAsync
                ),
            ]
        );

    private static Task<int> AddKeyAsync(Invocation call)
    {
        string path = Stores.FindKeyFile(call, ReadSettings(call)) ?? throw CliException.Usage("Name the file with --key-file.");
        EncryptionKey key = KeyFile.AddKey(path);
        call.Print(
            new { key.Id, File = path },
            $"Added the key {key.Id} to {path}. It encrypts once all silos have this file as Backup:KeyFile.",
            "Keep a copy apart from the cluster. Nothing can be restored without it."
        );
        return Task.FromResult(ExitCodes.Done);
    }

    private static async Task<int> ListKeysAsync(Invocation call)
    {
        SettingsReader settings = ReadSettings(call);
        KeyRing ring = Stores.ReadKeys(Stores.FindKeyFile(call, settings));
        string?[] named = [.. call.Value(Locations), BackupSettingsReader.ReadTarget(settings), TierSettings.ReadLocation(settings)];
        string[] locations = [.. named.OfType<string>().DistinctBy(location => location.TrimEnd('/'))];
        var census = new KeyCensus();
        foreach (
            string location in locations is [] ? throw CliException.Usage("Name the locations of the backups and the tier.") : locations
        )
        {
            if (!await census.AddAsync(Stores.Open(call, location, settings), call.Stop))
            {
                throw new CliException(
                    ExitCodes.Refused,
                    $"'{location}' has neither backups nor a tier. Check the location and its mount."
                );
            }
        }
        List<KeyUse> uses =
        [
            .. ring
                .Keys.Select(key => key.Id)
                .Union(census.Counts.Keys.Order(StringComparer.Ordinal))
                .Select(id => Describe(ring, id, census.Counts.GetValueOrDefault(id))),
        ];
        var columns = new Columns("KEY", "OBJECTS", "STATE");
        uses.ForEach(use => columns.Add(use.Id, use.Objects, use.State));
        call.Print(
            new
            {
                Locations = locations,
                Keys = uses,
                PlainObjects = census.Plain,
            },
            () =>
            {
                columns.WriteTo(call.Out);
                call.Out.WriteLine($"Not encrypted: {census.Plain}. This covers only {string.Join(" and ", locations)}.");
            }
        );
        return uses.Exists(use => use.State == Missing) ? ExitCodes.Refused : ExitCodes.Done;
    }

    private static KeyUse Describe(KeyRing ring, string id, long objects) =>
        new(
            id,
            objects,
            ring.Lacks(id) ? Missing
                : ring.Abandoned.Contains(id) ? "abandoned"
                : id == ring.Newest?.Id ? "newest"
                : objects > 0 ? "needed"
                : "unused"
        );

    private static async Task<int> DecryptAsync(Invocation call)
    {
        (string source, string path) = (call.Value(Source), call.Value(Target).FullName);
        if (!Stores.IsArchive(source))
        {
            throw CliException.Usage($"'{source}' is not an archive. Name one from 'streamcoord backups list'.");
        }
        string name = Path.GetFileName(source);
        EncryptedStore store = Stores.Open(call, name == source ? "." : source[..^name.Length], ReadSettings(call));
        FileStream file = PrivateFile.Create(path);
        try
        {
            await using (file)
            {
                using var progress = new ArchiveProgress(call.Terminal, "Decrypting");
                await new RestoreHold(call, store, name).RunAsync(() =>
                    new PlainArchive(call, store, name).WriteAsync(file, progress.Show)
                );
                PrivateFile.Flush(file);
            }
        }
        catch (Exception failure)
        {
            new PhysicalDisk().Delete(path);
            if (failure is InvalidDataException)
            {
                throw new CliException(ExitCodes.Damaged, $"{name} is damaged. {failure.Message} No file was kept.");
            }
            throw;
        }
        call.Print(new { File = path }, $"Wrote {path}.");
        return ExitCodes.Done;
    }

    private static SettingsReader ReadSettings(Invocation call) =>
        new(ConfigurationSources.Read(new Dictionary<string, string?> { [Flag.ConfigKey] = call.Value(Config) }));

    private sealed record KeyUse(string Id, long Objects, string State);
}
