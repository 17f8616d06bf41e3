using System.Diagnostics;
using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.TestingHost;
using StreamCoord.Benchmarks.Client;
using StreamCoord.Client;
using StreamCoord.Groups;
using StreamCoord.Processing;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Benchmarks.Processing;

/// <summary>
/// Counts events for 10,000 keys in one-second windows, exactly once, from one topic to another. The application's silo runs in this
/// process, StreamCoord in another. It first processes a backlog at full speed, then 200,000 events per second that this process also
/// produces.
/// </summary>
internal static class ProcessingLoad
{
    private const string Application = "bench";
    private const string Events = "events";
    private const string Counts = "counts";
    private const int Partitions = 4;
    private const int Keys = 10_000;
    private const int ValueBytes = 100;
    private const int EventsPerSecond = 200_000;
    private const int Loaded = 4_000_000;
    private const int LiveSeconds = 15;

    private static readonly long StartMs = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();

    private static readonly byte[][] KeyBytes = [.. Enumerable.Range(0, Keys).Select(key => Encoding.UTF8.GetBytes($"sensor {key}"))];

    public static async Task RunAsync(string assembly)
    {
        SiloProcess.Assembly = Path.GetFullPath(assembly);
        using var directory = new TemporaryDirectory();
        await using SiloProcess silo = await SiloProcess.StartAsync(directory.Path);
        using IHost host = await ClientHost.StartAsync(directory.Path);
        StreamCoordClient client = host.Client();
        await client.Topics.CreateAsync(Events, Partitions);
        await client.Topics.CreateAsync(Counts, Partitions);
        await using Producer producer = client.CreateProducer();
        await SendAsync(producer, 0, Loaded);

        TimeSpan before = Environment.CpuUsage.TotalTime;
        Stopwatch watch = Stopwatch.StartNew();
        InProcessTestCluster app = await StartAppAsync(client);
        for (long done = 0, last = 0; done < Loaded; last = done)
        {
            await Task.Delay(1_000);
            done = await CommittedAsync(client);
            Console.WriteLine($"backlog: {watch.Elapsed.TotalSeconds:N1} s: {(done - last) / 1_000_000.0:N2} million more events");
        }
        Console.WriteLine(
            $"backlog: {Loaded / watch.Elapsed.TotalSeconds:N0} events/s including startup, "
                + $"{(Environment.CpuUsage.TotalTime - before).TotalNanoseconds / Loaded:N0} ns of CPU time per event in this process"
        );

        long sent = Loaded;
        watch.Restart();
        while (watch.Elapsed.TotalSeconds < LiveSeconds)
        {
            int due = (int)(Loaded + (long)(watch.Elapsed.TotalSeconds * EventsPerSecond) - sent);
            await SendAsync(producer, sent, due);
            sent += due;
            if (sent / (EventsPerSecond * 3) != (sent - due) / (EventsPerSecond * 3))
            {
                Console.WriteLine(
                    $"live: {(sent - Loaded) / watch.Elapsed.TotalSeconds:N0} events/s sent, "
                        + $"lag {sent - await CommittedAsync(client):N0}"
                );
            }
            await Task.Delay(5);
        }
        watch.Restart();
        while (await CommittedAsync(client) < sent)
        {
            await Task.Delay(5);
        }
        Console.WriteLine(
            $"live: {sent - Loaded:N0} events in {LiveSeconds} s, all counted {watch.Elapsed.TotalMilliseconds:N0} ms "
                + "after the last was sent"
        );
        await app.StopAllSilosAsync();
        await app.DisposeAsync();
        await host.StopAsync();
    }

    private static async Task<InProcessTestCluster> StartAppAsync(StreamCoordClient client)
    {
        var topology = new TopologyBuilder();
        topology
            .Stream(Events, Serdes.Text, Serdes.Bytes)
            .GroupByKey()
            .WindowedBy(TimeWindows.Tumbling(TimeSpan.FromSeconds(1), grace: TimeSpan.FromSeconds(1)))
            .Count("per-second")
            .To(Counts);
        var builder = new InProcessTestClusterBuilder(1);
        builder.Options.ConfigureFileLogging = false;
        builder.Options.InitializeClientOnDeploy = false;
        builder.ConfigureSilo(
            (_, silo) =>
            {
                silo.Services.AddSingleton(client);
                silo.Services.AddStreamCoordProcessing(Application, topology.Build());
            }
        );
        InProcessTestCluster app = builder.Build();
        await app.DeployAsync();
        return app;
    }

    // Event time advances by one second for each second's worth of events.
    private static async Task SendAsync(Producer producer, long first, int count)
    {
        byte[] value = new byte[ValueBytes];
        for (long i = first; i < first + count; i++)
        {
            var record = new OutgoingRecord
            {
                Key = KeyBytes[i * 7919 % Keys],
                Value = value,
                TimestampMs = StartMs + (i * 1_000 / EventsPerSecond),
            };
            ValueTask<Delivery> send = producer.SendAsync(Events, record);
            _ = send.IsCompletedSuccessfully ? await send : await send.AsTask();
        }
        if (first == 0)
        {
            await producer.FlushAsync();
        }
    }

    private static async Task<long> CommittedAsync(StreamCoordClient client)
    {
        IReadOnlyList<FetchedOffset> offsets = await client.Groups.ListOffsetsAsync(Application);
        return offsets.Sum(offset => offset.Offset.Value);
    }
}
