using System.Collections.Concurrent;
using StreamCoord.Groups;
using StreamCoord.Server;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.TestSupport.InProcess;

/// <summary>
/// A whole silo in the test's process. It reuses the code that earlier ones have compiled, so it starts in a fraction of the CPU time of a
/// <see cref="SiloProcess"/>. Use that one for signals, exit codes, memory and <c>/metrics</c>. The data directory outlives the silo.
/// </summary>
internal sealed class InProcessSilo(StreamCoordServer server, IEnumerable<string> log) : ITestSilo
{
    private const string OptionPrefix = "--StreamCoord:";

    // Clients such as librdkafka block pool threads while they wait for the silo, which needs those threads too.
    static InProcessSilo() => ThreadPool.SetMinThreads(Math.Max(8, 2 * Environment.ProcessorCount), 1);

    public HttpClient Http { get; } = new() { BaseAddress = server.HttpAddress, Timeout = RealTime.Limit(seconds: 60) };

    public string Kafka => server.BootstrapServers;

    public string Gateway => $"{server.GatewayEndpoint}";

    public string ZooKeeper => server.ZooKeeperConnectionString;

    public string Output => string.Join('\n', log);

    /// <summary>Starts a silo with the defaults of a process and options such as <c>--StreamCoord:NodeId=2</c>.</summary>
    public static async Task<ITestSilo> StartAsync(string dataDirectory, params string[] options)
    {
        ConcurrentQueue<string> log = new();
        var setup = new StreamCoordServerOptions { DataDirectory = dataDirectory, Log = log.Enqueue };
        setup.Settings["Groups:InitialRebalanceDelayMs"] = $"{new GroupOptions().InitialRebalanceDelayMs}";
        foreach (string option in options)
        {
            Assert.StartsWith(OptionPrefix, option, StringComparison.Ordinal);
            string[] pair = option[OptionPrefix.Length..].Split('=', 2);
            setup.Settings[pair[0]] = pair[1];
        }
        return new InProcessSilo(await StreamCoordServer.StartAsync(setup, TestContext.Current.CancellationToken), log);
    }

    public ValueTask DisposeAsync()
    {
        Http.Dispose();
        return server.DisposeAsync();
    }
}
