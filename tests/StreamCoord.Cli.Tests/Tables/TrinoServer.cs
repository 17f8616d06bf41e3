using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using StreamCoord.Api;
using StreamCoord.TestSupport;

namespace StreamCoord.Cli.Tests.Tables;

/// <summary>Trino with only its Iceberg connector, configured with the lines that the tool prints.</summary>
internal sealed class TrinoServer : IAsyncDisposable
{
    private static readonly string Home = Path.Combine(ReaderTests.Cache, "trino");

    private readonly TemporaryDirectory _directory = new();
    private readonly Process _process;

    public TrinoServer(Uri silo)
    {
        Assert.SkipUnless(Directory.Exists(Home), "Install micromamba and run tests/install.sh --soak.");
        using (var probe = new TcpListener(IPAddress.Loopback, 0))
        {
            probe.Start();
            Address = $"http://{probe.LocalEndpoint}";
        }
        Directory.CreateDirectory(_directory.Combine("etc/catalog"));
        Directory.CreateDirectory(_directory.Combine("plugin"));
        Directory.CreateSymbolicLink(_directory.Combine("plugin/iceberg"), $"{Home}/opt/trino-server/plugin/iceberg");
        File.WriteAllText(
            _directory.Combine("etc/catalog/streamcoord.properties"),
            TableReaders.For(silo, "any").Single(each => each.Engine == "Trino").Lines
        );
        File.WriteAllLines(
            _directory.Combine("etc/config.properties"),
            [
                "node.environment=test",
                "node.bind-ip=127.0.0.1",
                "node.internal-address=127.0.0.1",
                $"http-server.http.port={new Uri(Address).Port}",
                $"discovery.uri={Address}",
                $"log.path={_directory.Combine("trino.log")}",
                "log.enable-console=false",
            ]
        );
        string[] options = ["-Xmx2G", "-XX:TieredStopAtLevel=1", "-Djdk.attach.allowAttachSelf=true", "-Dconfig=etc/config.properties"];
        _process = Process.Start(
            new ProcessStartInfo($"{Home}/bin/java", [.. options, "-cp", $"{Home}/opt/trino-server/lib/*", "io.trino.server.TrinoServer"])
            {
                WorkingDirectory = _directory.Path,
                RedirectStandardOutput = true,
                RedirectStandardError = true,
                Environment = { ["AWS_EC2_METADATA_DISABLED"] = "true" },
            }
        )!;
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
    }

    public string Address { get; }

    public Task AwaitStartAsync() =>
        Poll.UntilAsync(
            () =>
            {
                string log = File.Exists(_directory.Combine("trino.log")) ? File.ReadAllText(_directory.Combine("trino.log")) : "";
                Assert.False(_process.HasExited, log[^Math.Min(log.Length, 4_000)..]);
                return log.Contains("SERVER STARTED", StringComparison.Ordinal);
            },
            limit: RealTime.Limit(seconds: 300)
        );

    public async ValueTask DisposeAsync()
    {
        using (_directory)
        using (_process)
        {
            _process.Kill();
            await _process.WaitForExitAsync();
        }
    }
}
