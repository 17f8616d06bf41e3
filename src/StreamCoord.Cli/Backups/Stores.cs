using System.CommandLine;
using StreamCoord.Grains.Backups;
using StreamCoord.Grains.Encryption;
using StreamCoord.Log.Storage;
using StreamCoord.Silo.Backups;
using StreamCoord.Silo.Options;

namespace StreamCoord.Cli.Backups;

/// <summary>Opens directories, buckets and containers for commands, with the keys that decrypt them. Stateless.</summary>
internal static class Stores
{
    /// <summary>All subcommands of the command that has it accept it too.</summary>
    public static readonly Option<string?> KeyFileOption = new("--key-file")
    {
        Description = "The file with the keys of encrypted backups. Default: Backup:KeyFile.",
        Recursive = true,
    };

    /// <summary>Returns the key file of the command line, or else that of the configuration, or null.</summary>
    public static string? FindKeyFile(Invocation call, SettingsReader settings) => call.Value(KeyFileOption) ?? KeyFile.ReadPath(settings);

    public static KeyRing ReadKeys(string? path) => path is null ? KeyRing.Empty : KeyFile.Read(path);

    /// <summary>Whether a command's source names one archive, and not a directory or a prefix.</summary>
    public static bool IsArchive(string source) =>
        !source.Contains("://", StringComparison.Ordinal) && DiskPaths.Exists(source)
            ? !DiskPaths.IsDirectory(source)
            : source.EndsWith(".tar", StringComparison.Ordinal);

    /// <summary>Returns a store that reads both plain and encrypted data.</summary>
    public static EncryptedStore Open(Invocation call, string location, SettingsReader settings)
    {
        IBackupStore store = StoreLocation.Open(location, settings);
        return store is DirectoryStore && !DiskPaths.Exists(location)
            ? throw new CliException(ExitCodes.Refused, $"'{location}' does not exist.")
            : Decrypt(call, store, ReadKeys(FindKeyFile(call, settings)));
    }

    /// <summary>Adds keys to a store. A user who has keys is warned of a plain archive, which anyone could have written.</summary>
    public static EncryptedStore Decrypt(Invocation call, IBackupStore store, KeyRing keys) =>
        new(store, new FixedKeys(keys))
        {
            OnPlainArchive = keys.Newest is null ? null : name => call.Terminal.Note($"{name} is not encrypted."),
        };
}
