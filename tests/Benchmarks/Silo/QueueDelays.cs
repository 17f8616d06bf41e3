using System.Diagnostics;
using StreamCoord.Client;
using StreamCoord.Server;

namespace StreamCoord.Benchmarks.Silo;

/// <summary>Measures what a million waiting records cost, and how late others arrive meanwhile. The server runs in this process.</summary>
internal static class QueueDelays
{
    private const string Topic = "jobs";

    public static async Task RunAsync()
    {
        await using StreamCoordServer server = await StreamCoordServer.StartAsync();
        await using Producer producer = server.Client.CreateProducer();
        for (int i = 0; i < 1_000_000; i++)
        {
            await producer.SendAsync(Topic, OutgoingRecord.Of(null, "later").NotBefore(DateTimeOffset.UtcNow.AddDays(1).AddSeconds(i)));
        }
        await producer.FlushAsync();
        await ReportIdleAsync("Without a group");
        List<double> lateMs = [];
        await using (IAsyncEnumerator<QueueJob> jobs = server.Client.Queue(Topic).ConsumeAsync("workers").GetAsyncEnumerator())
        {
            while (lateMs.Count <= 50)
            {
                DateTimeOffset due = DateTimeOffset.UtcNow.AddMilliseconds(100);
                await producer.ProduceAsync(Topic, OutgoingRecord.Of(null, "soon").NotBefore(due));
                await jobs.MoveNextAsync();
                lateMs.Add((DateTimeOffset.UtcNow - due).TotalMilliseconds);
                await jobs.Current.CompleteAsync();
            }
        }
        Console.WriteLine(
            $"Reading past the million: {lateMs[0] + 100:N0} ms. Then late by {lateMs[1..].Average():N1} ms, at most {lateMs[1..].Max():N1}"
        );
        await ReportIdleAsync($"With {(await server.Client.Queue(Topic).DescribeAsync("workers"))[0].Waiting:N0} waiting");
        await ReportPageAsync(server.HttpAddress);
    }

    // The requests of the console's page for the waiting jobs, one after the other.
    private static async Task ReportPageAsync(Uri address)
    {
        using var http = new HttpClient { BaseAddress = address };
        string[] paths = ["queues/workers", "explain/groups/workers", "series?group=workers", "queues/workers/jobs?state=waiting"];
        for (int round = 1; round <= 2; round++)
        {
            var watch = Stopwatch.StartNew();
            foreach (string path in paths)
            {
                await http.GetStringAsync(new Uri($"/v1/{path}", UriKind.Relative));
            }
            Console.WriteLine($"The queue's page, opening {round}: {watch.ElapsedMilliseconds:N0} ms");
        }
    }

    private static async Task ReportIdleAsync(string state)
    {
        await Task.Delay(TimeSpan.FromSeconds(10));
        TimeSpan before = Environment.CpuUsage.TotalTime;
        await Task.Delay(TimeSpan.FromSeconds(20));
        double share = (Environment.CpuUsage.TotalTime - before).TotalSeconds / 20;
        Console.WriteLine($"{state}: {share:P1} of a core, {GC.GetTotalMemory(forceFullCollection: true) / 1e6:N0} MB of heap");
    }
}
