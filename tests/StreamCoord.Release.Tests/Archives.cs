using System.Collections.Concurrent;
using System.Formats.Tar;
using System.IO.Compression;
using StreamCoord.Release.Tests.Platforms;
using StreamCoord.TestSupport;

namespace StreamCoord.Release.Tests;

/// <summary>
/// Unpacks the archives and the tool's packages in the folder that <c>STREAMCOORD_TEST_ARCHIVES</c> names, and sets up the platforms that
/// run them. Without that variable, it builds them from a copy of the working tree.
/// </summary>
public sealed class Archives : IAsyncDisposable
{
    internal const string Native = "native";
    internal const string Wine = "wine";
    internal const string Qemu = "qemu";
    internal const string Image = "image";
    internal const string Tool = "tool";
    internal const string PortableTool = "portable-tool";

    /// <summary>The tests run one at a time, because they count warnings, which a starved silo logs.</summary>
    internal const string Collection = "Release";

    internal static readonly string[] PlatformNames = [Native, Wine, Qemu, Image];

    private const string Output = "artifacts/archives";

    private readonly TemporaryDirectory _directory = new();
    private readonly ConcurrentDictionary<string, Task<string>> _folders = new();
    private readonly ConcurrentDictionary<string, Task<Platform>> _platforms = new();
    private readonly ConcurrentDictionary<string, Task<Scenario>> _scenarios = new();

    public async ValueTask DisposeAsync()
    {
        foreach (Task<Platform> platform in _platforms.Values.Where(each => each.IsCompletedSuccessfully))
        {
            await (await platform).DisposeAsync();
        }
        _directory.Dispose();
    }

    /// <summary>Skips the test if the platform cannot run on this machine.</summary>
    internal Task<Platform> PlatformAsync(string name)
    {
        Assert.SkipWhen(name is Wine or Qemu or Image && Platform.OwnRuntime != "linux-x64", "Only Linux x64 imitates other platforms.");
        return _platforms.GetOrAdd(name, SetUpAsync);
    }

    /// <summary>Runs the scenario once for each platform, and keeps the files that it leaves.</summary>
    internal async Task<Scenario> ScenarioAsync(string name)
    {
        Platform platform = await PlatformAsync(name);
        return await _scenarios.GetOrAdd(name, _ => Scenario.RunAsync(platform, NewFolder()));
    }

    internal Task<string> UnpackAsync(string runtime) => _folders.GetOrAdd(runtime, UnpackOnceAsync);

    internal string NewFolder() => Directory.CreateDirectory(_directory.Combine(Path.GetRandomFileName())).FullName;

    private async Task<Platform> SetUpAsync(string name) =>
        name switch
        {
            Wine => await WinePlatform.CreateAsync(this),
            Qemu => await QemuPlatform.CreateAsync(this),
            Image => await ImagePlatform.CreateAsync(this),
            Tool => await UnpackToolAsync(Platform.OwnRuntime),
            PortableTool => await UnpackToolAsync(PackagePlatform.AnyRuntime),
            _ => new Platform(await UnpackAsync(Platform.OwnRuntime)),
        };

    private async Task<Platform> UnpackToolAsync(string runtime)
    {
        string packages = await FindOrBuildAsync($"dotnet pack src/StreamCoord.Cli --runtime {runtime} --output {Output}");
        string folder = NewFolder();
        await ZipFile.ExtractToDirectoryAsync(Assert.Single(Directory.GetFiles(packages, $"streamcoord.{runtime}.*.nupkg")), folder);
        return new PackagePlatform(folder);
    }

    private async Task<string> UnpackOnceAsync(string runtime)
    {
        string archives = await FindOrBuildAsync($"deploy/archives.sh {runtime}");
        string archive = Assert.Single(Directory.GetFiles(archives, $"streamcoord-*-{runtime}.*"));
        string folder = NewFolder();
        if (archive.EndsWith(".zip", StringComparison.Ordinal))
        {
            await ZipFile.ExtractToDirectoryAsync(archive, folder);
        }
        else
        {
            await using var tar = new GZipStream(File.OpenRead(archive), CompressionMode.Decompress);
            await TarFile.ExtractToDirectoryAsync(tar, folder, overwriteFiles: false);
        }
        return Assert.Single(Directory.GetDirectories(folder));
    }

    // Publishing in the working tree would replace the assemblies that other tests run.
    private async Task<string> FindOrBuildAsync(string command)
    {
        if (Environment.GetEnvironmentVariable("STREAMCOORD_TEST_ARCHIVES") is { } named)
        {
            return named;
        }
        Assert.SkipUnless(OperatingSystem.IsLinux(), "Name a folder of archives in STREAMCOORD_TEST_ARCHIVES.");
        string copy = _directory.Combine("source");
        if (!Directory.Exists(copy))
        {
            await new Shell(RepositoryFiles.PathOf("")).RunAsync(
                "sh",
                "-ec",
                "mkdir \"$0\"; git ls-files -zco --exclude-standard | tar --null --ignore-failed-read -T - -c | tar -xC \"$0\"",
                copy
            );
        }
        await new Shell(copy).RunAsync("sh", "-c", command);
        return Path.Combine(copy, Output);
    }
}
