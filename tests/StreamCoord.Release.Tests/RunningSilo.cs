using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using StreamCoord.Release.Tests.Platforms;
using StreamCoord.TestSupport;

namespace StreamCoord.Release.Tests;

/// <summary>A <c>streamcoord start</c> on a platform. Disposal kills it.</summary>
internal sealed partial class RunningSilo : IAsyncDisposable
{
    /// <summary>Enough for an emulated silo on a busy machine.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromMinutes(5);

    public static readonly string[] FreePorts =
    [
        .. "Kafka: ZooKeeper: Http: Orleans:Silo Orleans:Gateway".Split(' ').Select(each => $"--StreamCoord:{each}Endpoint=127.0.0.1:0"),
        "--StreamCoord:Kafka:AdvertisedEndpoint=",
        "--StreamCoord:Http:AdvertisedEndpoint=",
    ];

    private readonly ConcurrentQueue<string> _lines = new();
    private readonly Platform _platform;
    private readonly string _folder;
    private readonly Process _process;
    private readonly Task _exit;

    public RunningSilo(Platform platform, string folder, params string[] options)
    {
        (_platform, _folder, _process) = (platform, folder, platform.Start(folder, ["start", .. options]));
        _process.OutputDataReceived += (_, line) => _lines.Enqueue(line.Data ?? "");
        _process.ErrorDataReceived += (_, line) => _lines.Enqueue(line.Data ?? "");
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
        _exit = _process.WaitForExitAsync();
    }

    public string Output => string.Join('\n', _lines);

    /// <summary>Starts a silo on free ports, and waits until it is ready.</summary>
    public static async Task<RunningSilo> StartAsync(Platform platform, string folder, params string[] options)
    {
        var silo = new RunningSilo(platform, folder, [.. FreePorts, .. options]);
        try
        {
            await silo.AwaitReadyAsync();
            return silo;
        }
        catch
        {
            await silo.DisposeAsync();
            throw;
        }
    }

    public Task AwaitReadyAsync() => AwaitAsync("StreamCoord is ready");

    public Task AwaitAsync(string text) => UntilAsync(() => Task.FromResult(Output.Contains(text, StringComparison.Ordinal)));

    public Task UntilAsync(Func<Task<bool>> condition) =>
        Poll.UntilAsync(
            () =>
            {
                AssertRunning();
                return condition();
            },
            limit: Patience,
            state: () => Output
        );

    /// <summary>A client would retry for minutes after the silo has crashed.</summary>
    public async Task WhileRunningAsync(Task call)
    {
        await Task.WhenAny(call, _exit);
        AssertRunning();
        await call;
    }

    public void AssertRunning()
    {
        if (_exit.IsCompleted)
        {
            Assert.Fail($"The silo exited with {_process.ExitCode}:\n{Output}");
        }
    }

    public static string EndpointIn(string folder, string name) =>
        (string)JsonNode.Parse(File.ReadAllText(Path.Combine(folder, Platform.Data, "endpoints.json")))![name]!;

    public string Endpoint(string name) => EndpointIn(_folder, name);

    /// <summary>Runs the platform's own tool against this silo.</summary>
    public Task<string> RunToolAsync(string arguments) => _platform.RunAsync(_folder, [.. arguments.Split(' '), "--url", Endpoint("http")]);

    public void AssertNoWarning() => Assert.False(Warning().IsMatch(Output), Output);

    public async ValueTask DisposeAsync()
    {
        _process.Kill(entireProcessTree: true);
        await _exit;
        _process.Dispose();
    }

    [GeneratedRegex("Z (warn|fail|crit): ")]
    private static partial Regex Warning();
}
