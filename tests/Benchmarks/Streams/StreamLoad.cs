using System.Diagnostics;
using System.Threading.Channels;
using Microsoft.Extensions.Hosting;
using Orleans.Streams;
using Orleans.TestingHost;
using StreamCoord.Benchmarks.Client;
using StreamCoord.Benchmarks.Measuring;
using StreamCoord.Client;
using StreamCoord.Streaming;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;
using StreamCoord.ZNodes;

namespace StreamCoord.Benchmarks.Streams;

/// <summary>
/// Measures Orleans streams over topics. Grains of an in-process application silo publish and subscribe through a StreamCoord silo process.
/// Every event is flushed before delivery.
/// </summary>
internal static class StreamLoad
{
    public const string Provider = "topics";

    private const string Topic = "orders";
    private const int Partitions = 4;
    private const int Streams = 100;
    private const int EventsPerSecond = 1_000;
    private const int SecondsPerRound = 10;
    private const int EventsAtOnce = 200_000;
    private const int Rounds = 3;
    private const string ZNodeProvider = "znodes";
    private const string ZNodePath = "/shop";
    private const int ZNodeChanges = 1_000;

    public static async Task RunAsync(string assembly)
    {
        SiloProcess.Assembly = Path.GetFullPath(assembly);
        using var directory = new TemporaryDirectory();
        await using SiloProcess silo = await SiloProcess.StartAsync(directory.Path);
        string clusterId = await ClusterIdAsync(silo);
        var builder = new InProcessTestClusterBuilder(1);
        builder.Options.ConfigureFileLogging = false;
        builder.ConfigureSilo(
            (_, app) =>
            {
                app.Services.AddStreamCoordClient(options => (options.Gateways, options.ClusterId) = ([silo.Gateway], clusterId));
                app.AddMemoryGrainStorage("PubSubStore");
                app.AddStreamCoordStreams(Provider, options => options.Topics[Topic] = Partitions);
                app.AddZNodeStreams(ZNodeProvider, options => options.Paths.Add(ZNodePath));
            }
        );
        builder.ConfigureClient(client => client.AddZNodeStreams(ZNodeProvider));
        await using InProcessTestCluster cluster = builder.Build();
        await cluster.DeployAsync();
        ITimedGrain[] grains = [.. Enumerable.Range(0, Streams).Select(i => cluster.Client.GetGrain<ITimedGrain>($"{i}"))];
        await Task.WhenAll(grains.Select(grain => grain.SubscribeAsync(Topic)));
        await Task.WhenAll(grains.Select(grain => grain.SendAsync(Topic, 10)));
        await ArrivedAsync(10 * Streams);
        using IHost host = await ClientHost.StartAsync(directory.Path);
        await using ZNodeSession session = await host.Client().OpenSessionAsync();
        await session.CreateAsync(ZNodePath);
        Channel<WatchEvent> changes = await ChangesAsync(cluster.Client);
        for (int round = 0; round < Rounds; round++)
        {
            await PaceAsync(grains);
            await FloodAsync(grains);
            await ChangeAsync(session, changes.Reader);
        }
    }

    // Sends are concurrent, so a late send is not skipped and does not delay the next.
    private static async Task PaceAsync(ITimedGrain[] grains)
    {
        var latencies = new Latencies();
        TimedGrain.Arrived.Clear();
        List<Task> sending = [];
        long begun = Stopwatch.GetTimestamp();
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(1));
        while (sending.Count < EventsPerSecond * SecondsPerRound)
        {
            await pace.WaitForNextTickAsync();
            while (sending.Count < Stopwatch.GetElapsedTime(begun).TotalSeconds * EventsPerSecond)
            {
                sending.Add(grains[sending.Count % grains.Length].SendAsync(Topic, 1));
            }
        }
        await Task.WhenAll(sending);
        await ArrivedAsync(sending.Count);
        foreach (TimeSpan latency in TimedGrain.Arrived)
        {
            latencies.Add(latency);
        }
        latencies.Report($"{EventsPerSecond:N0} events/s in {Streams} streams, publisher to subscriber");
    }

    private static async Task FloodAsync(ITimedGrain[] grains)
    {
        TimedGrain.Arrived.Clear();
        long begun = Stopwatch.GetTimestamp();
        await Task.WhenAll(grains.Select(grain => grain.SendAsync(Topic, EventsAtOnce / grains.Length)));
        await ArrivedAsync(EventsAtOnce);
        Console.WriteLine($"burst of {EventsAtOnce:N0} events: {EventsAtOnce / Stopwatch.GetElapsedTime(begun).TotalSeconds:N0} events/s");
    }

    private static async Task<Channel<WatchEvent>> ChangesAsync(IClusterClient client)
    {
        var changes = Channel.CreateUnbounded<WatchEvent>();
        await client
            .GetStreamProvider(ZNodeProvider)
            .GetStream<WatchEvent>(StreamId.Create(ZNodeStreamOptions.Namespace, ZNodePath))
            .SubscribeAsync((change, _) => changes.Writer.WriteAsync(change).AsTask());
        return changes;
    }

    private static async Task ChangeAsync(ZNodeSession session, ChannelReader<WatchEvent> changes)
    {
        var latencies = new Latencies();
        for (int i = 0; i < ZNodeChanges; i++)
        {
            long begun = Stopwatch.GetTimestamp();
            ZNodeStat changed = await session.SetAsync(ZNodePath, "blue");
            while ((await changes.ReadAsync()).Zxid != changed.Mzxid) { }
            latencies.Add(Stopwatch.GetElapsedTime(begun));
        }
        latencies.Report("znode change to subscriber");
    }

    private static async Task ArrivedAsync(int count)
    {
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(1));
        while (TimedGrain.Arrived.Count < count)
        {
            await pace.WaitForNextTickAsync();
        }
    }

    private static async Task<string> ClusterIdAsync(SiloProcess silo)
    {
        using var clusters = System.Text.Json.JsonDocument.Parse(await silo.Http.GetStringAsync("/v3/clusters"));
        return clusters.RootElement.GetProperty("data")[0].GetProperty("cluster_id").GetString()!;
    }
}
