using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Text.Json;
using StreamCoord.Cluster.Tests.Running;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;
using StreamCoord.Topics;

namespace StreamCoord.Cluster.Tests.Load;

/// <summary>
/// Kazoo clients that compete for a lock and make fenced writes while holding it (see lock_holders.py). Owns their process.
/// </summary>
internal sealed class LockHolders(TestCluster cluster, string prefix, string topic, int seed)
{
    private static readonly TimeSpan EndLimit = RealTime.Limit(seconds: 40);

    private readonly ConcurrentQueue<FencedWrite> _writes = new();
    private readonly ConcurrentQueue<FencedWrite> _appends = new();
    private readonly ConcurrentDictionary<string, int> _failures = new();
    private readonly TaskCompletionSource<Func<Task<string>>> _asking = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>The fenced znode transactions.</summary>
    public IReadOnlyCollection<FencedWrite> Writes => _writes;

    /// <summary>The appends to the fenced topic.</summary>
    public IReadOnlyCollection<FencedWrite> Appends => _appends;

    /// <summary>The configuration of the fenced topic.</summary>
    public static (string Name, string Value) ConfigOf(string prefix) => (TopicConfigs.FencePath, $"/{prefix}/lock");

    public async Task RunAsync(CancellationToken stop)
    {
        string[] arguments =
        [
            Path.Combine(AppContext.BaseDirectory, "lock_holders.py"),
            string.Join(',', cluster.Nodes.Select(node => node.ZooKeeper)),
            $"/{prefix}",
            seed.ToString(CultureInfo.InvariantCulture),
            string.Join(',', cluster.Nodes.Select(node => node.Kafka)),
            topic,
        ];
        // Use the system Python, which can import Debian's packages.
        using Process process = Process.Start(
            new ProcessStartInfo("/usr/bin/python3", arguments)
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            }
        )!;
        Task<string> errors = process.StandardError.ReadToEndAsync(CancellationToken.None);
        Task reading = ReadAsync(process.StandardOutput);
        _asking.TrySetResult(async () =>
        {
            if (!reading.IsCompleted)
            {
                await SystemTool.TryRunAsync("kill", "-USR1", process.Id.ToString(CultureInfo.InvariantCulture));
                await SystemTool.TryRunAsync("kill", "-TERM", process.Id.ToString(CultureInfo.InvariantCulture));
            }
            return await errors;
        });
        try
        {
            await Task.WhenAny(Task.Delay(Timeout.Infinite, stop), reading);
            process.StandardInput.Close();
            await process.WaitForExitAsync(CancellationToken.None).WaitAsync(EndLimit, CancellationToken.None);
            Assert.True(
                process.ExitCode == 0 && stop.IsCancellationRequested,
                $"The holders of the lock ended with {process.ExitCode}: {await errors}"
            );
        }
        catch (TimeoutException)
        {
            Assert.Fail($"The holders of the lock do not end: {await EndAsync()}");
        }
        finally
        {
            if (!process.HasExited)
            {
                process.Kill();
            }
        }
        await reading;
    }

    /// <summary>Waits until one more write succeeds.</summary>
    public async Task AwaitProgressAsync()
    {
        int before = CountWritten();
        var since = Stopwatch.StartNew();
        while (CountWritten() == before)
        {
            if (since.Elapsed > TestCluster.WholeLimit)
            {
                Assert.Fail($"No client acquires the lock. {Describe()}\n{await EndAsync()}");
            }
            await Task.Delay(20, TestContext.Current.CancellationToken);
        }
    }

    /// <summary>The names of all applied writes, in order.</summary>
    public async Task<IReadOnlyList<string>> ReadAsync()
    {
        HttpAnswer answer = await cluster.SendUntilAsync(
            HttpMethod.Get,
            $"/v1/znodes/{prefix}/writes?view=children&sync=true",
            null,
            HttpStatusCode.OK
        );
        return [.. answer.Json.GetProperty("children").EnumerateArray().Select(child => child.GetString()!).OrderBy(SequenceOf)];
    }

    public string Describe()
    {
        IEnumerable<string> failures = _failures.Select(pair => FormattableString.Invariant($"{pair.Value} x {pair.Key}"));
        return FormattableString.Invariant($"{prefix}: {Describe(_writes)}; records: {Describe(_appends)}; {string.Join("; ", failures)}");
    }

    private static string Describe(IEnumerable<FencedWrite> writes) =>
        string.Join(", ", writes.GroupBy(one => one.Outcome).Select(kind => FormattableString.Invariant($"{kind.Count()} {kind.Key}")));

    // Dumps the process's thread stacks and terminates it.
    private async Task<string> EndAsync() => await (await _asking.Task)();

    private static int SequenceOf(string child) => int.Parse(child.Split('-')[^1], CultureInfo.InvariantCulture);

    private int CountWritten() => _writes.Count(one => one.Outcome == FencedOutcome.Written);

    private async Task ReadAsync(StreamReader output)
    {
        while (await output.ReadLineAsync() is { } line)
        {
            JsonElement json = JsonElement.Parse(line);
            if (json.TryGetProperty("failure", out JsonElement failure))
            {
                _failures.AddOrUpdate(failure.GetString()!, 1, (_, count) => count + 1);
                continue;
            }
            bool isRecord = json.TryGetProperty("record", out JsonElement name);
            (isRecord ? _appends : _writes).Enqueue(
                new(
                    (isRecord ? name : json.GetProperty("name")).GetString()!,
                    Enum.Parse<FencedOutcome>(json.GetProperty("outcome").GetString()!),
                    json.GetProperty("began").GetInt64(),
                    json.GetProperty("ended").GetInt64()
                )
            );
        }
    }
}
