using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using StreamCoord.Client;
using StreamCoord.Client.Recipes;
using StreamCoord.Cluster.Tests.Running;
using StreamCoord.TestSupport;

namespace StreamCoord.Cluster.Tests.Load;

internal enum LockLibrary
{
    Kazoo,
    Curator,
    CSharp,
}

/// <summary>
/// Clients of three libraries that each take one lock and keep it, and the times at which they believed that they held it. Owns their
/// processes and hosts.
/// </summary>
/// <remarks>
/// A process starts a client for each line "name hosts path timeout", and prints "name belief time" at each change. On Linux, all three
/// runtimes read the same monotonic clock, in nanoseconds.
/// </remarks>
internal sealed class LockClaims : IAsyncDisposable
{
    private static readonly string[] Jars =
    [
        "curator-recipes",
        "curator-framework",
        "curator-client",
        "zookeeper",
        "zookeeper-jute",
        "guava",
        "slf4j-nop",
    ];

    private readonly ConcurrentDictionary<string, LockBelief> _beliefs = new();
    private readonly Dictionary<ClusterNode, IHost> _hosts = [];
    private readonly Dictionary<LockLibrary, Process> _processes = [];
    private readonly List<Task> _holding = [];
    private readonly CancellationTokenSource _stop = new();

    public async Task StartAsync(TestCluster cluster)
    {
        Launch(LockLibrary.Kazoo, Prerequisite.PythonWithKazoo(), "lock_claims.py");
        string classPath = string.Join(':', Jars.Select(name => Prerequisite.Find(name, $"/usr/share/java/{name}.jar")));
        Launch(LockLibrary.Curator, "java", "-Xmx256m", "-XX:TieredStopAtLevel=1", "-cp", classPath, "LockClaims.java");
        string clusterId = (await cluster.FindClusterPathAsync()).Split('/')[^1];
        foreach (ClusterNode node in cluster.Nodes)
        {
            HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
            builder.Services.AddStreamCoordClient(options => (options.Gateways, options.ClusterId) = ([node.Gateway!], clusterId));
            await (_hosts[node] = builder.Build()).StartAsync();
        }
    }

    /// <summary>Starts a client that uses only this silo.</summary>
    public LockBelief Claim(LockLibrary library, ClusterNode node, string path, int timeoutMs)
    {
        string name = $"{_beliefs.Count}";
        LockBelief belief = _beliefs[name] = new LockBelief();
        if (library == LockLibrary.CSharp)
        {
            _holding.Add(HoldAsync(_hosts[node].Services.GetRequiredService<StreamCoordClient>(), path, timeoutMs, belief));
        }
        else
        {
            _processes[library].StandardInput.WriteLine($"{name} {node.ZooKeeper} {path} {timeoutMs}");
        }
        return belief;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (Process process in _processes.Values)
        {
            process.Kill();
            await process.WaitForExitAsync();
            process.Dispose();
        }
        await _stop.CancelAsync();
        await Task.WhenAll(_holding).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        foreach (IHost host in _hosts.Values)
        {
            await host.StopAsync();
            host.Dispose();
        }
        _stop.Dispose();
    }

    private void Launch(LockLibrary library, string program, params string[] arguments)
    {
        Process process = _processes[library] = Process.Start(
            new ProcessStartInfo(program, arguments)
            {
                WorkingDirectory = AppContext.BaseDirectory,
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
            }
        )!;
        process.OutputDataReceived += (_, line) =>
        {
            if (line.Data?.Split(' ') is [var name, var holds, var time])
            {
                _beliefs[name].Change(bool.Parse(holds), long.Parse(time, CultureInfo.InvariantCulture));
            }
        };
        process.BeginOutputReadLine();
    }

    private async Task HoldAsync(StreamCoordClient client, string path, int timeoutMs, LockBelief belief)
    {
        await using ZNodeSession session = await client.OpenSessionAsync(new ZNodeSessionOptions { TimeoutMs = timeoutMs }, _stop.Token);
        LockHold hold = await new DistributedLock(session, path).AcquireAsync(_stop.Token);
        belief.Change(holds: true, Stopwatch.GetTimestamp());
        await using CancellationTokenRegistration lost = hold.Lost.Register(() => belief.Change(holds: false, Stopwatch.GetTimestamp()));
        await Task.Delay(Timeout.Infinite, _stop.Token);
    }
}

/// <summary>When one client believed that it held its lock, in <see cref="Stopwatch"/> timestamps. Thread-safe.</summary>
internal sealed class LockBelief
{
    // Starts and ends, in turn.
    private readonly ConcurrentQueue<long> _changes = new();

    public bool Holds => _changes.Count % 2 == 1;

    public bool WasInterrupted => _changes.Count > 1;

    /// <summary>When it first believed so; null if it never has.</summary>
    public long? From => _changes.TryPeek(out long first) ? first : null;

    /// <summary>When it last believed so.</summary>
    public long Until => Holds ? Stopwatch.GetTimestamp() : _changes.Last();

    public void Change(bool holds, long timestamp)
    {
        if (holds != Holds)
        {
            _changes.Enqueue(timestamp);
        }
    }
}
