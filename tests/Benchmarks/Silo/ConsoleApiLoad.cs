using System.Diagnostics;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Benchmarks.Silo;

/// <summary>Measures the searches and lists that the console requests, against a silo process with default options.</summary>
internal static class ConsoleApiLoad
{
    private const int Records = 1_000_000;
    private const int Topics = 10_000;
    private const int Rounds = 5;

    private static readonly ParallelOptions Concurrency = new() { MaxDegreeOfParallelism = 32 };

    public static async Task RunAsync(string assembly)
    {
        SiloProcess.Assembly = Path.GetFullPath(assembly);
        using var directory = new TemporaryDirectory();
        await using SiloProcess silo = await SiloProcess.StartAsync(directory.Path);
        IEnumerable<string> orders = Enumerable
            .Range(0, Records)
            .Select(id => $$$"""{"note":"{{{new string('x', 64)}}}","customer":{"id":{{{id}}}}}""");
        await ImportAsync(silo, "orders", string.Join('\n', orders));
        await MeasureAsync(silo, "/v1/records:search?topic=orders&text=999999", "event: hit");
        await MeasureAsync(silo, "/v1/records:search?topic=orders&json=$.customer.id==999999", "event: hit");
        await MeasureAsync(silo, "/v1/topics/orders/records?limit=500", "999999");

        await CreateTopicsAsync(silo, Topics);
        await MeasureAsync(silo, "/v1/topics", $"\"total\":{Topics + 1}", isCold: true);

        Console.WriteLine("With one lagging group for each topic:");
        await Parallel.ForAsync(0, Topics, Concurrency, async (i, _) => await CommitAsync(silo, i));
        await MeasureAsync(silo, "/v1/topics", $"\"total\":{Topics + 1}", isCold: true);
        await MeasureAsync(silo, "/v1/topics?filter=c-77", "\"total\":111");
        await MeasureAsync(silo, "/v1/topics?sort=-size_bytes", "orders");
        await MeasureAsync(silo, "/v1/groups?sort=-lag_seconds", $"\"total\":{Topics}");
        await MeasureAsync(silo, "/v1/groups?filter=p-77", "\"total\":111");
        await MeasureAsync(silo, "/v1/overview", $"\"groups\":{Topics}");
    }

    /// <summary>Creates topic-0, topic-1 and so on, with one record each.</summary>
    public static Task CreateTopicsAsync(SiloProcess silo, int count) =>
        Parallel.ForAsync(0, count, Concurrency, async (i, _) => await ImportAsync(silo, $"topic-{i}", "one"));

    private static async Task ImportAsync(SiloProcess silo, string topic, string lines)
    {
        using var body = new StringContent(lines);
        using HttpResponseMessage response = await silo.Http.PutAsync(
            new Uri($"/v1/topics/{topic}/records:import", UriKind.Relative),
            body
        );
        response.EnsureSuccessStatusCode();
    }

    private static async Task CommitAsync(SiloProcess silo, int i)
    {
        var body = new
        {
            offsets = new[]
            {
                new
                {
                    topic = $"topic-{i}",
                    partition = 0,
                    offset = 0,
                },
            },
        };
        using HttpResponseMessage response = await silo.Http.PostAsJsonAsync($"/v1/groups/group-{i}/offsets", body);
        response.EnsureSuccessStatusCode();
    }

    // A commit discards the shared snapshot, so that each cold request pays for a new one.
    private static async Task MeasureAsync(SiloProcess silo, string path, string expected, bool isCold = false)
    {
        List<long> times = [];
        for (int round = 0; round < Rounds; round++)
        {
            if (isCold)
            {
                await Task.Delay(TimeSpan.FromSeconds(1), TimeProvider.System);
                await CommitAsync(silo, 0);
            }
            var watch = Stopwatch.StartNew();
            string body = await silo.Http.GetStringAsync(new Uri(path, UriKind.Relative));
            times.Add(
                body.Contains(expected, StringComparison.Ordinal)
                    ? watch.ElapsedMilliseconds
                    : throw new InvalidOperationException($"{path} returned {body}")
            );
        }
        Console.WriteLine($"{path}: {times.Order().ElementAt(Rounds / 2)} ms ({times.Min()} to {times.Max()}, first {times[0]})");
    }
}
