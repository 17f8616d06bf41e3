using System.Diagnostics;
using System.Text.Json;
using System.Text.RegularExpressions;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Silo.Tests.Http;

/// <summary>Runs the app of docs/http.md: in curl as the page has it, and with generated clients.</summary>
public sealed partial class AppTests : IDisposable
{
    private const string Printed = "ann=tea bob=milk ann=honey\nvaule is unknown\ngreen data_changed\nheld 409\n";

    private static readonly string Clients = RepositoryFiles.PathOf("tests/StreamCoord.Silo.Tests/Http/Clients");

    private readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Fact]
    public async Task EveryStep_PrintsWhatThePageShows()
    {
        string page = await File.ReadAllTextAsync(RepositoryFiles.PathOf("docs/http.md"), TestContext.Current.CancellationToken);
        await using SiloProcess silo = await SiloProcess.StartAsync(_directory.Combine("data"));
        MatchCollection steps = Step().Matches(page);
        string script = string.Join("echo @@@\n", steps.Select(step => step.Groups["script"].Value));

        string printed = await RunAsync(
            "sh",
            "-ec",
            script.Replace("localhost:8080", silo.Http.BaseAddress!.Authority, StringComparison.Ordinal)
        );

        Assert.Equal([page.AsSpan().Count("```sh"), printed.Split("@@@").Length], [steps.Count, steps.Count]);
        Assert.All(steps.Zip(printed.Split("@@@")), each =>
            Assert.Contains(each.First.Groups["output"].Value, each.Second, StringComparison.Ordinal)
        );
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task AClientFromOpenApiTypescript_CompilesStrictly_AndRunsTheApp()
    {
        string modules = Prerequisite.Find("the npm packages of the typed client", Path.Combine(Clients, "node_modules/.bin/tsc"));
        await using SiloProcess silo = await StartSecureAsync();
        File.Copy(Path.Combine(Clients, "app.ts"), _directory.Combine("app.mts"));
        Directory.CreateSymbolicLink(_directory.Combine("node_modules"), Path.GetFullPath("../..", modules));

        Assert.Contains(
            "\"valid\": true",
            await RunAsync("sh", "-ec", "node_modules/.bin/validate-api api.json"),
            StringComparison.Ordinal
        );
        await RunAsync("sh", "-ec", "node_modules/.bin/openapi-typescript api.json -o streamcoord.d.ts");
        await RunAsync("sh", "-ec", "node_modules/.bin/tsc --strict --noEmit --module nodenext --target esnext app.mts");

        Assert.Equal(Printed, await RunAsync("node", "app.mts", UrlOf(), Secret("admin.password")));
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task AClientFromKiota_CompilesStrictly_AndRunsTheApp()
    {
        await using SiloProcess silo = await StartSecureAsync();
        File.Copy(Path.Combine(Clients, "App.cs"), _directory.Combine("App.cs"));
        await File.WriteAllTextAsync(
            _directory.Combine("App.csproj"),
            """
            <Project Sdk="Microsoft.NET.Sdk">
              <PropertyGroup>
                <OutputType>Exe</OutputType>
                <TargetFramework>net11.0</TargetFramework>
                <ImplicitUsings>enable</ImplicitUsings>
                <Nullable>enable</Nullable>
                <TreatWarningsAsErrors>true</TreatWarningsAsErrors>
              </PropertyGroup>
              <ItemGroup><PackageReference Include="Microsoft.Kiota.Bundle" Version="2.1.2" /></ItemGroup>
            </Project>
            """,
            TestContext.Current.CancellationToken
        );

        await RunAsync(
            "sh",
            "-ec",
            "dotnet tool exec Microsoft.OpenApi.Kiota@1.38.0 --yes --allow-roll-forward -- "
                + "generate -l CSharp -d api.json -n StreamCoordApi -o Client"
        );
        await RunAsync("dotnet", "build", "--disable-build-servers", "-o", "bin");

        Assert.Equal(Printed, await RunAsync("dotnet", "bin/App.dll", UrlOf(), Secret("admin.password")));
    }

    [GeneratedRegex("```sh\n(?<script>[^`]+)```[^`]+```text\n(?<output>[^`]+)\n```")]
    private static partial Regex Step();

    private string Secret(string file) => File.ReadAllText(_directory.Combine($"data/security/{file}")).Trim();

    private string UrlOf() =>
        $"{JsonElement.Parse(File.ReadAllText(_directory.Combine("data/profile.json"))).GetProperty("url")}".TrimEnd('/');

    private async Task<SiloProcess> StartSecureAsync()
    {
        SiloProcess silo = await SiloProcess.StartAsync(_directory.Combine("data"), "--secure");
        await RunAsync(
            "curl",
            "-fsS",
            "--cacert",
            "data/security/ca.pem",
            "-u",
            $"admin:{Secret("admin.password")}",
            "-o",
            "api.json",
            $"{UrlOf()}/openapi/v1.json"
        );
        return silo;
    }

    private async Task<string> RunAsync(string program, params string[] arguments)
    {
        var start = new ProcessStartInfo(program, arguments)
        {
            WorkingDirectory = _directory.Path,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            Environment =
            {
                ["NODE_EXTRA_CA_CERTS"] = program == "node" ? "data/security/ca.pem" : null,
                ["KIOTA_OFFLINE_ENABLED"] = "true",
                ["KIOTA_CLI_TELEMETRY_OPTOUT"] = "true",
            },
        };
        using Process process = Process.Start(start)!;
        using var limit = new CancellationTokenSource(RealTime.Limit(seconds: 600));
        using CancellationTokenRegistration kill = limit.Token.Register(() => process.Kill(entireProcessTree: true));
        string[] output = await Task.WhenAll(process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync());
        await process.WaitForExitAsync();
        Assert.True(
            process.ExitCode == 0,
            $"{program} {string.Join(' ', arguments)} exited with {process.ExitCode}:\n{string.Concat(output)}"
        );
        return output[0];
    }
}
