using StreamCoord.TestSupport;

namespace StreamCoord.Packaging.Tests;

/// <summary>A folder with all packages, packed once from a shallow file:// clone of the working tree.</summary>
public sealed class PackageFeed : IAsyncLifetime
{
    internal const string Version = "1.2.3";
    internal const string Address = "https://example.org/streamcoord";

    private readonly TemporaryDirectory _directory = new();

    internal string Folder => _directory.Combine("packages");

    /// <summary>A repository with the working tree as its only commit.</summary>
    internal string Origin => _directory.Combine("origin");

    internal Dictionary<string, Package> Packages { get; private set; } = [];

    private Shell Clone => new(_directory.Combine("clone"));

    public async ValueTask InitializeAsync()
    {
        // A repository of its own includes uncommitted changes, and works for a source tree without .git.

        string root = RepositoryFiles.PathOf("");
        var source = new Shell(root, ("GIT_DIR", Origin), ("GIT_WORK_TREE", root), ("GIT_CONFIG_GLOBAL", "/dev/null"));
        await source.RunAsync("git", "init");
        await source.RunAsync("git", "add", "--all");
        await source.RunAsync("git", "-c", "user.name=Test", "-c", "user.email=test@example.org", "commit", "-m", "Snapshot");
        await new Shell(_directory.Path).RunAsync("git", "clone", "--depth=1", $"file://{Origin}", "clone");
        await ReleaseAsync(Version, Folder);
        Packages = Directory.GetFiles(Folder, "*.nupkg").Select(Package.Read).ToDictionary(package => package.Id);
    }

    public ValueTask DisposeAsync()
    {
        _directory.Dispose();
        return default;
    }

    /// <summary>Tags the clone and packs it, with the tool for this platform only.</summary>
    internal async Task ReleaseAsync(string version, string folder, params string[] arguments)
    {
        await Clone.RunAsync("git", "tag", "--no-sign", $"v{version}");
        await Clone.RunAsync(
            "dotnet",
            [
                "pack",
                .. arguments,
                $"--output={folder}",
                $"-p:RepositoryUrl={Address}",
                "-p:ThisPlatform=true",
                "-p:RunAnalyzers=false",
                "-p:NuGetAudit=false",
                "-p:UseSharedCompilation=true",
            ]
        );
    }
}
