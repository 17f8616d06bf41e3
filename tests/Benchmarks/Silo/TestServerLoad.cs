using System.Diagnostics;
using StreamCoord.Server;

namespace StreamCoord.Benchmarks.Silo;

/// <summary>Measures in-process servers: twenty at once in a cold process, then one at a time.</summary>
internal static class TestServerLoad
{
    private const int Servers = 20;

    public static async Task RunAsync()
    {
        var watch = Stopwatch.StartNew();
        StreamCoordServer[] servers = await Task.WhenAll(Enumerable.Range(0, Servers).Select(_ => StreamCoordServer.StartAsync()));
        Console.WriteLine($"{Servers} servers at once, cold: {watch.Elapsed.TotalSeconds:F1} s, {Environment.WorkingSet / 1_000_000} MB");
        await Task.WhenAll(servers.Select(server => server.DisposeAsync().AsTask()));

        List<long> starts = [];
        List<long> stops = [];
        for (int i = 0; i < Servers; i++)
        {
            watch.Restart();
            StreamCoordServer server = await StreamCoordServer.StartAsync();
            starts.Add(watch.ElapsedMilliseconds);
            await server.DisposeAsync();
            stops.Add(watch.ElapsedMilliseconds - starts[^1]);
        }
        Report("warm start", starts);
        Report("dispose", stops);
        Array.Clear(servers);
        Console.WriteLine($"heap after all are disposed: {GC.GetTotalMemory(forceFullCollection: true) / 1_000_000} MB");
    }

    private static void Report(string name, List<long> times) =>
        Console.WriteLine($"{name}: {times.Order().ElementAt(times.Count / 2)} ms ({times.Min()} to {times.Max()})");
}
