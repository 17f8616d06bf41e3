using System.Formats.Tar;
using System.IO.Compression;
using StreamCoord.Cli.Tests;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Upgrade.Tests;

/// <summary>A temporary copy of what a release has written, with a data directory to start a silo on.</summary>
internal sealed class OldFiles : IDisposable
{
    /// <summary>The name of the release's own data directory.</summary>
    public const string Data = "data";

    private static readonly string Folder = RepositoryFiles.PathOf("tests/StreamCoord.Upgrade.Tests/OldData");

    private readonly TemporaryDirectory _directory = new();

    private OldFiles() { }

    /// <summary>The commits that have an archive.</summary>
    public static IEnumerable<string> Releases =>
        Directory.GetFiles(Folder, "*.tar.gz").Select(path => Path.GetFileName(path).Split('.')[0]).Order(StringComparer.Ordinal);

    public Written Written { get; private set; } = null!;

    public string DataDirectory { get; private set; } = "";

    /// <summary>The options that a silo needs for this directory.</summary>
    public Dictionary<string, string> Settings { get; } =
        new()
        {
            ["Authorization:Enabled"] = "true",
            ["Authorization:SuperUsers"] = "User:ANONYMOUS",
            ["Log:ReserveBytes"] = "0",
        };

    /// <summary>Unpacks a release's archive.</summary>
    /// <param name="release">Its commit.</param>
    /// <param name="source"><see cref="Data"/>, or the file or folder of a backup to restore.</param>
    public static async Task<OldFiles> UnpackAsync(string release, string source)
    {
        var files = new OldFiles();
        await using (var packed = new GZipStream(File.OpenRead(Path.Combine(Folder, $"{release}.tar.gz")), CompressionMode.Decompress))
        {
            await TarFile.ExtractToDirectoryAsync(packed, files._directory.Path, overwriteFiles: false);
        }
        await files.PrepareAsync(source);
        return files;
    }

    public void Dispose() => _directory.Dispose();

    public bool Has(string feature) => Written.Features.Contains(feature);

    private async Task PrepareAsync(string source)
    {
        Written = Written.Read(_directory.Combine(source == Data ? "data.json" : "backup.json"));
        DataDirectory = _directory.Combine(source == Data ? Data : "restored");
        string[] keys = [];
        if (Has("encryption"))
        {
            keys = ["--key-file", Settings["Backup:KeyFile"] = _directory.Combine("backup.keys")];
        }
        if (Has("tier"))
        {
            Settings["Tier:Location"] = _directory.Combine("tier");
        }
        if (source != Data)
        {
            (await Tool.RunAsync(["backups", "restore", _directory.Combine(source), "--data", DataDirectory, .. keys])).Done();
        }
        else if (Has("quorum"))
        {
            Settings["Cluster:Nodes"] = Settings["Cluster:Endpoint"] = QuorumAddresses.Choose(1);
            Settings["Cluster:Voters"] = "1";
        }
    }
}
