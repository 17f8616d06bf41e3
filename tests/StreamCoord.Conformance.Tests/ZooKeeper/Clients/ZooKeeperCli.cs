using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;
using StreamCoord.TestSupport;

namespace StreamCoord.Conformance.Tests.ZooKeeper.Clients;

/// <summary>
/// Drives Debian's ZooKeeper Java CLI line by line. A unique marker command follows each command to delimit its output. Owns the process.
/// Not thread-safe.
/// </summary>
internal sealed partial class ZooKeeperCli : IAsyncDisposable
{
    private const string ClassPath = "/usr/share/java/zookeeper.jar:/usr/share/java/slf4j-simple.jar:/usr/share/java/commons-cli.jar";
    private const string Watcher = "WATCHER::";
    private static readonly TimeSpan Limit = RealTime.Limit(seconds: 60);

    private readonly Process _process;
    private int _marks;

    /// <summary>Starts the CLI.</summary>
    /// <param name="address">The service's address.</param>
    /// <param name="loginPath">The client's JAAS file, or null.</param>
    /// <param name="javaOptions">Further options of the JVM.</param>
    public ZooKeeperCli(string address, string? loginPath = null, params string[] javaOptions)
    {
        string[] login = loginPath is null ? [] : [$"-Djava.security.auth.login.config={loginPath}"];
        // Merge standard error into standard output to keep errors in order.
        string[] command =
        [
            "-c",
            "exec \"$@\" 2>&1",
            "sh",
            "java",
            "-Xmx128m",
            "-XX:TieredStopAtLevel=1",
            "-Dorg.slf4j.simpleLogger.defaultLogLevel=off",
            .. login,
            .. javaOptions,
            "-cp",
            ClassPath,
            "org.apache.zookeeper.ZooKeeperMain",
            "-timeout",
            "15000",
            "-server",
            address,
        ];
        _process = Process.Start(new ProcessStartInfo("sh", command) { RedirectStandardInput = true, RedirectStandardOutput = true })!;
    }

    /// <summary>The watch events received so far.</summary>
    public List<string> Events { get; } = [];

    /// <summary>Waits until it is connected.</summary>
    public async Task BeginAsync()
    {
        await WaitForEventsAsync(1);
        await RunAsync("printwatches on");
    }

    /// <summary>Runs a command and returns its output without server-specific values.</summary>
    public async Task<string[]> RunAsync(string command)
    {
        string mark = string.Create(CultureInfo.InvariantCulture, $"/mark-{++_marks}");
        await _process.StandardInput.WriteLineAsync($"{command}\nstat {mark}");
        await _process.StandardInput.FlushAsync();
        string end = $"Node does not exist: {mark}";
        List<string> lines = [];
        while (await ReadLineBehindAsync(command, lines) is { } line)
        {
            bool isEnd = line.EndsWith(end, StringComparison.Ordinal); // Some commands do not end their output with a newline.
            string said = isEnd ? line[..^end.Length] : line;
            if (said != "")
            {
                lines.Add(Zxid().Replace(Time().Replace(Session().Replace(said, "session"), "$1 = time"), "$1 = zxid"));
            }
            if (isEnd)
            {
                break;
            }
        }
        return [.. lines];
    }

    /// <summary>
    /// Runs a command that no marker command can immediately follow. Waits for the session event instead, which comes last.
    /// </summary>
    public async Task RunUntilEventAsync(string command)
    {
        int before = Events.Count(IsOfSession);
        await _process.StandardInput.WriteLineAsync(command);
        await _process.StandardInput.FlushAsync();
        while (Events.Count(IsOfSession) == before)
        {
            await WaitForEventsAsync(Events.Count + 1);
        }

        static bool IsOfSession(string line) => line.Contains("type:None", StringComparison.Ordinal);
    }

    /// <summary>Waits for the given number of watch events.</summary>
    public async Task WaitForEventsAsync(int count)
    {
        while (Events.Count < count)
        {
            Assert.NotNull(await ReadLineAsync(untilEvent: true));
        }
    }

    /// <summary>Sends quit and returns the exit code.</summary>
    public async Task<int> QuitAsync()
    {
        await _process.StandardInput.WriteLineAsync("ls /zookeeper\nquit"); // quit exits with the previous command's code.
        await _process.StandardInput.FlushAsync();
        while (await _process.StandardOutput.ReadLineAsync().WaitAsync(Limit) is not null)
        {
            // Discard the remaining output.
        }
        await _process.WaitForExitAsync().WaitAsync(Limit);
        return _process.ExitCode;
    }

    public async ValueTask DisposeAsync()
    {
        if (!_process.HasExited)
        {
            _process.Kill();
            await _process.WaitForExitAsync();
        }
        _process.Dispose();
    }

    private async Task<string?> ReadLineBehindAsync(string command, List<string> lines)
    {
        try
        {
            return await ReadLineAsync();
        }
        catch (TimeoutException)
        {
            throw new TimeoutException($"'{command}' does not come to its end; it has written:\n{string.Join('\n', lines)}");
        }
    }

    /// <summary>Returns the next line, or null at EOF. Skips event lines unless <paramref name="untilEvent"/> is set.</summary>
    private async Task<string?> ReadLineAsync(bool untilEvent = false)
    {
        while (await _process.StandardOutput.ReadLineAsync().WaitAsync(Limit) is { } line)
        {
            if (line.StartsWith("WatchedEvent ", StringComparison.Ordinal))
            {
                Events.Add(line);
            }
            else if (line is not ("" or Watcher))
            {
                return line;
            }
            if (untilEvent)
            {
                return line;
            }
        }
        return null;
    }

    [GeneratedRegex("0x[0-9a-f]{9,}")]
    private static partial Regex Session();

    [GeneratedRegex("^([cm]time) = .*")]
    private static partial Regex Time();

    [GeneratedRegex("^([cmp]Zxid) = .*")]
    private static partial Regex Zxid();
}
