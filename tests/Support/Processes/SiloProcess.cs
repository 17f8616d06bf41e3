using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Text;
using System.Text.Json;
using StreamCoord.TestSupport.Framework;

namespace StreamCoord.TestSupport.Processes;

/// <summary>
/// A silo in a separate process, on free ports of the loopback address or another address. The data directory outlives the process. Owns
/// the process and kills it by id when disposed.
/// </summary>
public sealed class SiloProcess : ITestSilo
{
    private static readonly TimeSpan StartLimit = RealTime.Limit(seconds: 60);
    private static readonly TimeSpan ExitLimit = RealTime.Limit(seconds: 60);

    private static readonly string[] ListenerKeys =
    [
        "Http:Endpoint",
        "Kafka:Endpoint",
        "ZooKeeper:Endpoint",
        "Orleans:SiloEndpoint",
        "Orleans:GatewayEndpoint",
    ];

    private readonly Process _process;
    private readonly StringBuilder _output = new();
    private readonly TaskCompletionSource _serves = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Task _reading;

    private SiloProcess(ProcessStartInfo start)
    {
        _process = Process.Start(start) ?? throw new InvalidOperationException("The silo's process did not start.");
        Journal.OfThisRun?.AddSiloStart();
        _reading = Task.WhenAll(ReadAsync(_process.StandardOutput), ReadAsync(_process.StandardError));
    }

    /// <summary>
    /// The assembly to run. Defaults to the silo project's output for the tests' build configuration. In Release that output is
    /// precompiled, so it starts faster than the copy in the test directory.
    /// </summary>
    public static string Assembly { get; set; } =
        RepositoryFiles.PathOf(
            Path.Combine(["src", "StreamCoord.Silo", .. AppContext.BaseDirectory.TrimEnd('/').Split('/')[^3..], "StreamCoord.Silo.dll"])
        );

    /// <summary>A client for the silo's HTTP listener. Set once the silo is ready.</summary>
    public HttpClient Http { get; } = new() { Timeout = RealTime.Limit(seconds: 60) };

    /// <summary>The Kafka listener, as host:port. Set once the silo is ready.</summary>
    public string Kafka { get; private set; } = "";

    /// <summary>The Orleans gateway, as address:port. Set once the silo is ready.</summary>
    public string Gateway { get; private set; } = "";

    /// <summary>The ZooKeeper listener, as host:port. Set once the silo is ready.</summary>
    public string ZooKeeper { get; private set; } = "";

    /// <summary>The process's id.</summary>
    public int Id => _process.Id;

    /// <summary>The silo's standard output and standard error so far.</summary>
    public string Output
    {
        get
        {
            lock (_output)
            {
                return _output.ToString();
            }
        }
    }

    /// <summary>Starts a silo and waits until it is ready. Throws with its output if it exits first.</summary>
    /// <param name="dataDirectory">Its data directory.</param>
    /// <param name="options">Further options, such as <c>--StreamCoord:NodeId=2</c>.</param>
    public static async Task<SiloProcess> StartAsync(string dataDirectory, params string[] options)
    {
        SiloProcess silo = Launch(dataDirectory, options);
        await silo.AwaitServingAsync(dataDirectory);
        return silo;
    }

    /// <summary>Waits until a launched silo is ready. Throws with its output if it exits first.</summary>
    /// <param name="dataDirectory">The data directory, where the silo publishes its endpoints.</param>
    public async Task AwaitServingAsync(string dataDirectory)
    {
        Task first = await Task.WhenAny(_serves.Task, _process.WaitForExitAsync()).WaitAsync(StartLimit);
        if (first != _serves.Task)
        {
            await _reading;
            throw new InvalidOperationException($"The silo ended with code {_process.ExitCode}: {Output}");
        }
        string endpoints = await File.ReadAllTextAsync(Path.Combine(dataDirectory, "endpoints.json"));
        using JsonDocument document = JsonDocument.Parse(endpoints);
        Kafka = document.RootElement.GetProperty("kafka").GetString()!;
        ZooKeeper = document.RootElement.GetProperty("zookeeper").GetString()!;
        Gateway = document.RootElement.GetProperty("gateway").GetString()!;
        Http.BaseAddress = new Uri($"http://{document.RootElement.GetProperty("http").GetString()}");
    }

    /// <summary>Runs a silo that is expected to fail at startup. Returns its exit code and output.</summary>
    public static async Task<(int ExitCode, string Output)> RunToExitAsync(string dataDirectory, params string[] options)
    {
        await using SiloProcess silo = Launch(dataDirectory, options);
        await silo._process.WaitForExitAsync().WaitAsync(ExitLimit);
        await silo._reading;
        return (silo._process.ExitCode, silo.Output);
    }

    /// <summary>True if the process has exited.</summary>
    public bool HasExited => _process.HasExited;

    /// <summary>Sends SIGSTOP. Connections stay open, as on a paused machine.</summary>
    public void Pause() => ProcessSignals.Pause(_process.Id);

    /// <summary>Sends SIGCONT to resume the process.</summary>
    public void Resume() => ProcessSignals.Resume(_process.Id);

    /// <summary>kill -9: no handler runs, nothing is closed.</summary>
    public async Task KillAsync()
    {
        ProcessSignals.Kill(_process.Id);
        await _process.WaitForExitAsync().WaitAsync(ExitLimit);
    }

    /// <summary>SIGTERM, as an operator or a service manager sends it; returns the exit code.</summary>
    public async Task<int> StopAsync()
    {
        ProcessSignals.Terminate(_process.Id);
        await _process.WaitForExitAsync().WaitAsync(ExitLimit);
        await _reading;
        return _process.ExitCode;
    }

    /// <summary>The current resident memory, in kilobytes.</summary>
    public async Task<long> ResidentKilobytesAsync()
    {
        string[] lines = await File.ReadAllLinesAsync($"/proc/{Id}/status");
        return long.Parse(
            lines.Single(line => line.StartsWith("VmRSS:", StringComparison.Ordinal)).Split(' ', StringSplitOptions.RemoveEmptyEntries)[1],
            CultureInfo.InvariantCulture
        );
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        if (!_process.HasExited)
        {
            await KillAsync();
        }
        Http.Dispose();
        _process.Dispose();
    }

    /// <summary>Starts a silo without waiting for it.</summary>
    public static SiloProcess Launch(string dataDirectory, params string[] options) => Launch(SiloPlace.Loopback, dataDirectory, options);

    /// <summary>Starts a silo at the given location without waiting for it.</summary>
    public static SiloProcess Launch(SiloPlace place, string dataDirectory, params string[] options) =>
        Launch(Assembly, place, dataDirectory, options);

    /// <summary>Starts a silo's assembly, or a published tool, at the given location without waiting for it.</summary>
    public static SiloProcess Launch(string assembly, SiloPlace place, string dataDirectory, params string[] options)
    {
        string[] command =
        [
            .. place.Command,
            .. Path.GetFileName(assembly) == "streamcoord" ? [assembly, "start"] : (string[])["dotnet", assembly],
            $"--StreamCoord:DataDirectory={dataDirectory}",
            .. (place.UsesDefaultListeners ? [] : ListenerKeys).Select(key => $"--StreamCoord:{key}={place.Address}:0"),
            .. IPAddress.IsLoopback(IPAddress.Parse(place.Address)) ? [] : (string[])["--secure=false"],
            .. options,
        ];
        return new SiloProcess(
            new ProcessStartInfo(command[0], command[1..])
            {
                RedirectStandardOutput = true,
                RedirectStandardError = true,
                // A silo reads configuration files from there, and the temporary directory may hold those of other programs.
                WorkingDirectory = AppContext.BaseDirectory,
            }
        );
    }

    private async Task ReadAsync(StreamReader reader)
    {
        while (await reader.ReadLineAsync() is { } line)
        {
            lock (_output)
            {
                _output.AppendLine(line);
            }
            if (line.Contains(" serves kafka on ", StringComparison.Ordinal))
            {
                _serves.TrySetResult();
            }
        }
    }
}
