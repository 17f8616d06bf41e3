using System.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Orleans.EventSourcing;
using Orleans.TestingHost;
using StreamCoord.Client;
using StreamCoord.EventSourcing;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Benchmarks.Client;

/// <summary>Activates a grain with a million events: from a snapshot that is as old as it can be, and without one.</summary>
internal static class JournalLoad
{
    private const int Events = 1_000_000;
    private const int SnapshotEvents = 1_000;
    private const int EventsPerCall = 500;
    private const int Rounds = 7;

    public static async Task RunAsync(string assembly)
    {
        SiloProcess.Assembly = Path.GetFullPath(assembly);
        using var directory = new TemporaryDirectory();
        await using SiloProcess silo = await SiloProcess.StartAsync(directory.Path);
        var builder = new InProcessTestClusterBuilder(1);
        builder.Options.ConfigureFileLogging = false;
        builder.ConfigureSilo(
            (_, app) =>
            {
                app.Services.AddStreamCoordClient(silo.Gateway);
                // All grains have one key, so each new grain is an activation of the same journal.
                app.AddStreamCoordEventSourcing("Default", options =>
                    (options.AddEvent<Added>().Topic, options.SnapshotEvents, options.KeyOf) = ("sums", SnapshotEvents, _ => "sum")
                );
            }
        );
        await using InProcessTestCluster cluster = builder.Build();
        await cluster.DeployAsync();
        ISumGrain writer = cluster.Client.GetGrain<ISumGrain>(Guid.NewGuid());
        for (int left = Events + SnapshotEvents - 1; left > 0; left -= EventsPerCall)
        {
            await writer.Add(Math.Min(left, EventsPerCall));
        }
        for (int round = 0; round < Rounds; round++)
        {
            await ActivateAsync("From a snapshot");
        }
        await cluster.GetSiloServiceProvider().GetRequiredService<StreamCoordClient>().Topics.DeleteAsync("sums-journal-snapshots");
        await ActivateAsync("Without");

        async Task ActivateAsync(string how)
        {
            var watch = Stopwatch.StartNew();
            long sum = await cluster.Client.GetGrain<ISumGrain>(Guid.NewGuid()).Add(0);
            Console.WriteLine($"{how}: {sum:N0} events in {watch.ElapsedMilliseconds:N0} ms");
        }
    }
}

public interface ISumGrain : IGrainWithGuidKey
{
    Task<long> Add(int events);
}

public sealed record Added(int Amount);

public sealed class Sum
{
    public long Total { get; private set; }

    public void Apply(Added added) => Total += added.Amount;
}

public sealed class SumGrain : JournaledGrain<Sum, Added>, ISumGrain
{
    public async Task<long> Add(int events)
    {
        RaiseEvents(Enumerable.Repeat(new Added(1), events));
        await ConfirmEvents();
        return State.Total;
    }
}
