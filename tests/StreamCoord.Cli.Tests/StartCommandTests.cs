using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Cli.Tests;

public sealed class StartCommandTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();
    private Process? _process;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public void Dispose()
    {
        _process?.Kill();
        _process?.WaitForExit();
        _process?.Dispose();
        _directory.Dispose();
    }

    [Fact]
    public async Task ThePrintedCommandsWork_AndCtrlCEndsTheSilo()
    {
        await File.WriteAllTextAsync(
            Path.Combine(_directory.Path, "streamcoord.json"),
            """{ "StreamCoord": { "NodeId": 7, "DataDirectory": "overridden" } }""",
            Stop
        );
        Process silo = Start(["--data", "here"], "STREAMCOORD_PORT=tcp://10.0.0.1:9092");
        List<string> lines = [];
        while (lines.LastOrDefault()?.Contains("streamcoord consume", StringComparison.Ordinal) != true)
        {
            lines.Add(
                await silo.StandardOutput.ReadLineAsync(Stop) ?? throw new IOException(await silo.StandardError.ReadToEndAsync(Stop))
            );
        }

        (await Tool.RunAsync(ArgumentsOf(lines[^2]), "hello\n")).Done();
        Assert.Equal(["hello"], (await Tool.RunAsync([.. ArgumentsOf(lines[^1]), "--exit"])).Done().Lines);
        ProcessSignals.Interrupt(silo.Id);
        string output = string.Concat(lines) + await silo.StandardOutput.ReadToEndAsync(Stop);
        await silo.WaitForExitAsync(Stop);

        Assert.Equal(0, silo.ExitCode);
        Assert.Contains("Node 7 ", output, StringComparison.Ordinal);
        Assert.EndsWith("Stopped.\n", output, StringComparison.Ordinal);
        Assert.Equal(["here"], Directory.GetDirectories(_directory.Path).Select(Path.GetFileName));

        static string[] ArgumentsOf(string line) => line.Split("streamcoord ")[1].Split(' ');
    }

    [Fact]
    public async Task APortInUse_IsOneLineThatNamesTheFlag()
    {
        using var taken = new TcpListener(IPAddress.Loopback, 0);
        taken.Start();

        Process silo = Start(["--kafka", $"{taken.LocalEndpoint}"]);
        await silo.WaitForExitAsync(Stop);

        Assert.Equal(ExitCodes.Refused, silo.ExitCode);
        Assert.Matches(@"^.*--kafka.* is in use .*\n$", await silo.StandardError.ReadToEndAsync(Stop));
    }

    [Fact]
    public async Task AListenerOutsideLoopback_IsOneLineThatNamesTheFlag_AndCreatesNothing()
    {
        // No machine has this address, so nothing can listen on it.
        Process silo = Start(["--kafka", "192.0.2.1:9092"]);
        await silo.WaitForExitAsync(Stop);

        Assert.Equal(ExitCodes.Refused, silo.ExitCode);
        Assert.Matches(@"^.*192\.0\.2\.1:9092.* --secure .* --secure=false.*\n$", await silo.StandardError.ReadToEndAsync(Stop));
        Assert.Empty(Directory.GetFileSystemEntries(_directory.Path));
    }

    [Theory]
    [InlineData("""{"Authorization":{"Enabled":true}}""", "A=1", "Authorization:Enabled in streamcoord.json is not an option")]
    [InlineData("{}", "Authorization__Enabled=true", "Authorization:Enabled in the environment is not an option")]
    [InlineData("{}", "StreamCoord__Log__AppendThreads=-2", "StreamCoord:Log:AppendThreads is")]
    public async Task ABadOption_IsOneLine_AndCreatesNothing(string file, string variable, string cause)
    {
        await File.WriteAllTextAsync(_directory.Combine("streamcoord.json"), file, Stop);

        Process silo = Start(["--tier", "tier"], variable);
        string? error = await silo.StandardError.ReadLineAsync(Stop).AsTask().WaitAsync(RealTime.Limit(seconds: 30), Stop);
        await silo.WaitForExitAsync(Stop);

        Assert.Contains(cause, error, StringComparison.Ordinal);
        Assert.Equal((ExitCodes.Refused, ""), (silo.ExitCode, await silo.StandardError.ReadToEndAsync(Stop)));
        Assert.Equal(["streamcoord.json"], Directory.GetFileSystemEntries(_directory.Path).Select(Path.GetFileName));
    }

    [Theory]
    [InlineData("--kafak 1", ExitCodes.Usage, "Did you mean --kafka?")]
    [InlineData("--Http:Endpoint=1", ExitCodes.Usage, "Did you mean --StreamCoord:Http:Endpoint=1?")]
    [InlineData("--data --http 1", ExitCodes.Usage, "'--data' has no value")]
    [InlineData("--config missing.json", ExitCodes.Refused, "missing.json cannot be read")]
    public async Task ABadArgument_IsOneLine(string arguments, int code, string cause)
    {
        ToolResult result = await Tool.RunAsync(["start", .. arguments.Split(' ')]);

        Assert.Equal(code, result.Code);
        Assert.Contains(cause, Assert.Single(result.Error.TrimEnd().Split('\n')), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Help_ListsTheOptionsBySection() =>
        Assert.Matches(
            @"(?s)--zookeeper.*--help-options.*\nKafka:\n.*  Kafka:Endpoint +127.0.0.1:9092",
            (await Tool.RunAsync(["start", "--help"])).Done().Out + (await Tool.RunAsync(["start", "--help-options"])).Done().Out
        );

    // A shell starts background jobs with SIGINT ignored, and the silo would inherit that.
    private Process Start(string[] arguments, params string[] variables)
    {
        string tool = Path.Combine(AppContext.BaseDirectory, "streamcoord.dll");
        string[] ports =
        [
            "--kafka=0",
            "--zookeeper=0",
            "--http=0",
            "--StreamCoord:Orleans:SiloEndpoint=127.0.0.1:0",
            "--StreamCoord:Orleans:GatewayEndpoint=127.0.0.1:0",
        ];
        return _process = Process.Start(
            new ProcessStartInfo("env", ["--default-signal=INT", .. variables, "dotnet", tool, "start", .. ports, .. arguments])
            {
                WorkingDirectory = _directory.Path,
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            }
        )!;
    }
}
