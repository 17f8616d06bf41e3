using System.Collections.Concurrent;
using System.Diagnostics;
using StreamCoord.TestSupport;

namespace StreamCoord.Conformance.Tests.Kafka.Apache;

/// <summary>A server of Kafka's distribution. Owns its process, which never outlives the tests. Thread-safe.</summary>
internal sealed class KafkaService : IAsyncDisposable
{
    /// <summary>Runs a command until standard input closes, which happens whenever the test process exits.</summary>
    private const string UntilInputEnds =
        "exec 3<&0; env \"$@\" </dev/null 2>&1 & server=$!; (cat <&3; kill -9 $server) >/dev/null 2>&1 & wait $server 2>/dev/null";

    private readonly ConcurrentQueue<string> _log = new();
    private readonly Process _process;

    /// <summary>Starts a script of bin/ with a properties file, whose directory takes the logs.</summary>
    public KafkaService(string script, string properties)
    {
        string[] arguments =
        [
            "-c",
            UntilInputEnds,
            "sh",
            .. KafkaDistribution.Find().Command(Path.GetDirectoryName(properties)!, script, properties),
        ];
        _process = Process.Start(new ProcessStartInfo("sh", arguments) { RedirectStandardInput = true, RedirectStandardOutput = true })!;
        _process.OutputDataReceived += (_, line) => _log.Enqueue(line.Data ?? "");
        _process.BeginOutputReadLine();
    }

    /// <summary>Waits for something that the server does. Fails with its last lines if it exits or takes too long.</summary>
    public async Task UntilAsync(Func<Task<bool>> condition)
    {
        await Poll.UntilAsync(async () => _process.HasExited || await condition(), pauseMsMax: 500, state: LastLines);
        Assert.False(_process.HasExited, $"The server has exited:\n{LastLines()}");
    }

    public Task UntilLoggedAsync(string text) =>
        UntilAsync(() => Task.FromResult(_log.Any(line => line.Contains(text, StringComparison.Ordinal))));

    /// <summary>Ends it with SIGKILL.</summary>
    public Task KillAsync()
    {
        _process.StandardInput.Close();
        return _process.WaitForExitAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await KillAsync();
        _process.Dispose();
    }

    private string LastLines() => string.Join('\n', _log.TakeLast(50));
}
