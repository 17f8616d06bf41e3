using System.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using StreamCoord.Grains;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;
using StreamCoord.ZNodes;

namespace StreamCoord.Benchmarks.Client;

/// <summary>Measures the grain interfaces from a plain Orleans client against a silo process, in turns with an empty grain call.</summary>
internal static class GrainCallLoad
{
    private const int WarmUps = 3;
    private const int Turns = 7;
    private const int BacklogRecords = 2_000_000;

    private static readonly TimeSpan TurnTime = TimeSpan.FromSeconds(1);

    public static async Task RunAsync(string assembly)
    {
        SiloProcess.Assembly = Path.GetFullPath(assembly);
        using var directory = new TemporaryDirectory();
        await using SiloProcess silo = await SiloProcess.StartAsync(directory.Path);
        using IHost host = await ClientHost.StartOrleansAsync(directory.Path);
        IClusterClient grains = host.Services.GetRequiredService<IClusterClient>();
        (IZNode znode, ITopic topic) = (grains.GetGrain<IZNode>("/bench/value"), grains.GetGrain<ITopic>("single"));
        await znode.Create(new byte[100]);
        // Without a connection, this method does nothing.
        Func<Task> empty = grains.GetGrain<IZNodeClientGrain>(Guid.NewGuid()).Disconnect;
        Func<Task> produce = () => topic.Produce(new(null, new byte[100]));

        await CompareAsync("Get", 64, () => znode.Get(), empty);
        await CompareAsync("Produce", 256, produce, empty);
        await CompareAsync("Get", 1, () => znode.Get(), empty);
        await CompareAsync("Produce", 1, produce, empty);
        await ReadBacklogAsync(grains);
        await host.StopAsync();
    }

    private static async Task CompareAsync(string name, int callers, Func<Task> call, Func<Task> empty)
    {
        List<(double Rate, double Empty)> turns = [];
        for (int turn = 0; turn < WarmUps + Turns; turn++)
        {
            turns.Add((await MeasureAsync(callers, call), await MeasureAsync(callers, empty)));
        }
        turns = turns[WarmUps..];
        Console.WriteLine(
            $"{name}, {callers} callers: {Describe(turns.Select(each => each.Rate))}/s, which is "
                + $"{Describe(turns.Select(each => 100 * each.Rate / each.Empty))}% of "
                + $"{Describe(turns.Select(each => each.Empty))} empty calls"
        );
    }

    private static async Task<double> MeasureAsync(int callers, Func<Task> call)
    {
        long start = Stopwatch.GetTimestamp();
        int[] counts = await Task.WhenAll(Enumerable.Range(0, callers).Select(_ => Task.Run(RepeatAsync)));
        return counts.Sum() / Stopwatch.GetElapsedTime(start).TotalSeconds;

        async Task<int> RepeatAsync()
        {
            int count = 0;
            for (; Stopwatch.GetElapsedTime(start) < TurnTime; count++)
            {
                await call();
            }
            return count;
        }
    }

    private static async Task ReadBacklogAsync(IClusterClient grains)
    {
        TopicRecord[] records = [.. Enumerable.Range(0, 5_000).Select(_ => new TopicRecord(null, new byte[100]))];
        long start = Stopwatch.GetTimestamp();
        for (int count = 0; count < BacklogRecords; count += records.Length)
        {
            await grains.GetGrain<ITopic>("backlog").ProduceAll(records);
        }
        Console.WriteLine($"ProduceAll of {records.Length}: {BacklogRecords / Stopwatch.GetElapsedTime(start).TotalSeconds:N0} records/s");
        List<double> rates = [];
        for (int turn = 0; turn < 1 + Turns; turn++)
        {
            start = Stopwatch.GetTimestamp();
            int count = await grains.GetPartition("backlog", 0).ConsumeAll(0).Take(BacklogRecords).CountAsync();
            rates.Add(count / Stopwatch.GetElapsedTime(start).TotalSeconds);
        }
        Console.WriteLine($"Consume of a backlog: {Describe(rates[1..])} records/s");
    }

    private static string Describe(IEnumerable<double> figures)
    {
        double[] sorted = [.. figures.Order()];
        return $"{sorted[sorted.Length / 2]:N0} ({sorted[0]:N0}–{sorted[^1]:N0})";
    }
}
