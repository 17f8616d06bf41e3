using System.Net;
using System.Net.Sockets;
using System.Xml.Linq;
using StreamCoord.TestSupport;

namespace StreamCoord.Packaging.Tests;

/// <summary>
/// Installs each library into a new project and runs the first C# block of its README. The first text block is the expected output.
/// </summary>
public sealed class ReadmeExampleTests(PackageFeed feed) : IDisposable
{
    private readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Fact]
    public async Task Examples_RunOutsideTheRepository()
    {
        Package[] libraries = [.. feed.Packages.Values.Where(package => package.IsLibrary)];
        await BuildAsync(libraries);
        await using var tool = new InstalledTool();
        await tool.InstallAsync(feed.Folder);
        await tool.StartAsync();

        Assert.NotEmpty(libraries);
        await Assert.AllAsync(libraries, async package =>
        {
            var shell = new Shell(
                _directory.Combine(package.Id),
                ("ConnectionStrings__streams", tool.Endpoint("gateway")),
                ("Gateway", tool.Endpoint("gateway")),
                ("SchemaRegistry", tool.Endpoint("http")),
                ("SiloPort", $"{FreePort()}")
            );
            Assert.Contains(package.Block("text"), await shell.RunAsync("dotnet", $"bin/Debug/net11.0/Example.{package.Id}.dll"));
        });
    }

    private static int FreePort()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        return ((IPEndPoint)listener.LocalEndpoint).Port;
    }

    // The user's package cache is only read, so the packages under test never enter it.
    private async Task BuildAsync(Package[] libraries)
    {
        new XElement("Solution", libraries.Select(package => new XElement("Project", new XAttribute("Path", WriteProject(package))))).Save(
            _directory.Combine("Examples.slnx")
        );
        string userCache = Environment.GetEnvironmentVariable("NUGET_PACKAGES")
            ?? Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".nuget", "packages");
        var shell = new Shell(_directory.Path, ("NUGET_PACKAGES", _directory.Combine("cache")), ("NUGET_FALLBACK_PACKAGES", userCache));
        await shell.RunAsync(
            "dotnet",
            "build",
            $"-p:RestoreAdditionalProjectSources={feed.Folder}",
            "-p:NuGetAudit=false",
            "-p:RunAnalyzers=false",
            "-p:UseSharedCompilation=true"
        );
    }

    private string WriteProject(Package package)
    {
        string folder = Directory.CreateDirectory(_directory.Combine(package.Id)).FullName;
        string project = Path.Combine(folder, $"Example.{package.Id}.csproj");
        IEnumerable<string> references = package.ExamplePackages.Select(id =>
            $"<PackageReference Include='{id}' Version='{VersionOf(id)}' />"
        );
        File.WriteAllText(Path.Combine(folder, "Program.cs"), package.Block("csharp"));
        if (package.ExamplePackages.Contains("Confluent.Kafka"))
        {
            File.Copy(RepositoryFiles.PathOf("tests/Support/Initializers/OwnLibrary.cs"), Path.Combine(folder, "OwnLibrary.cs"));
        }
        File.WriteAllText(
            project,
            $"""
            <Project Sdk="Microsoft.NET.Sdk">
              <PropertyGroup>
                <OutputType>Exe</OutputType>
                <TargetFramework>net11.0</TargetFramework>
                <ImplicitUsings>enable</ImplicitUsings>
                <Nullable>enable</Nullable>
                <TreatWarningsAsErrors>true</TreatWarningsAsErrors>
              </PropertyGroup>
              <ItemGroup>{string.Concat(references)}</ItemGroup>
            </Project>
            """
        );
        return project;
    }

    private string VersionOf(string id) =>
        feed.Packages.ContainsKey(id)
            ? PackageFeed.Version
            : XDocument
                .Load(RepositoryFiles.PathOf("Directory.Packages.props"))
                .Descendants("PackageVersion")
                .Single(element => element.Attribute("Include")!.Value == id)
                .Attribute("Version")!
                .Value;
}
