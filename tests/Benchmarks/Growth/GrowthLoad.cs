using StreamCoord.Benchmarks.Comparing;
using StreamCoord.Benchmarks.Kafka;
using StreamCoord.Benchmarks.Machine;
using StreamCoord.Benchmarks.Measuring;

namespace StreamCoord.Benchmarks.Growth;

/// <summary>
/// Measures how a silo's costs grow, at three sizes that are ten times apart. Each size gets a new silo, so the smallest mostly shows fixed
/// costs such as JIT compilation.
/// </summary>
internal static class GrowthLoad
{
    private const string PlotFile = "growth.svg";

    // Runs only if it is named, because it can take minutes.
    private const string Optional = "wide";

    private static readonly Dimension[] Dimensions =
    [
        new(
            "partitions",
            "Partitions, 100 per topic",
            [100, 1_000, 10_000],
            PartitionGrowth.MeasureManyTopics,
            PartitionGrowth.SiloOptions
        ),
        new(Optional, "Partitions of one topic", [100, 1_000, 10_000], PartitionGrowth.MeasureOneTopic, PartitionGrowth.SiloOptions),
        new("busy", "Partitions written at once", [50, 500, 5_000], PartitionGrowth.MeasureBusy),
        new("producers", "Idempotent producers", [50, 500, 5_000], ClientGrowth.MeasureProducers),
        new("groups", "Consumer groups", [10, 100, 1_000], ClientGrowth.MeasureGroups),
        new("watches", "Watches on one znode", [1_000, 10_000, 100_000], WatchGrowth.Measure),
        new("topic", "Topic size, GB", [1, 10, 100], TopicGrowth.Measure),
    ];

    /// <summary>Runs the named dimensions, or the default ones, and writes the plot to the current directory.</summary>
    public static void Run(string silo, string[] names)
    {
        string[] known = [.. Dimensions.Select(dimension => dimension.Name)];
        if (!names.All(known.Contains))
        {
            throw new UsageException($"growth accepts {string.Join(", ", known)}.");
        }
        string[] selected = names.Length > 0 ? names : [.. known.Except([Optional])];
        var plot = new GrowthPlot();
        foreach (Dimension dimension in Dimensions.Where(dimension => selected.Contains(dimension.Name)))
        {
            var table = new ResultTable();
            foreach (int size in dimension.Sizes)
            {
                using var server = new ServerProcess($"{silo} {dimension.SiloOptions}", KafkaWorkloads.Suite.Protocol);
                server.Start(KafkaWorkloads.Suite.FirstWrite);
                dimension.Measure(new Trial(server, table, $"{size:N0}", TimeSpan.FromSeconds(1)), size);
            }
            table.Print(dimension.Title);
            plot.Add(dimension.Title, dimension.Sizes, table);
        }
        plot.Save(PlotFile);
        Console.Error.WriteLine($"Wrote {Path.GetFullPath(PlotFile)}.");
    }

    /// <summary>Runs work once and reports its time and the server's CPU time.</summary>
    public static Cost MeasureOnce(this Trial trial, string row, Action work)
    {
        Cost cost = Cost.Of(trial.Server.Tree, work);
        trial.Report($"{row}, ms", cost.Elapsed.TotalMilliseconds);
        trial.Report($"{row}, server CPU ms", cost.Cpu.TotalMilliseconds);
        return cost;
    }

    public static void ReportMemory(this Trial trial) => trial.Report("Memory, MB", trial.Server.Tree.ResidentMegabytes());

    /// <summary>Reports the time from a start after kill -9 until the request is acknowledged.</summary>
    public static void MeasureRestart(this Trial trial, ProduceFrame request)
    {
        trial.Report("Restart after kill -9, ms", trial.Server.StartAndProduce(request).TotalMilliseconds);
        trial.Report("Restart after kill -9, server CPU ms", trial.Server.Tree.CpuTime().TotalMilliseconds);
    }

    public static TimeSpan StartAndProduce(this ServerProcess server, ProduceFrame request) =>
        server.Start(endpoint =>
        {
            using var link = new KafkaLink(endpoint);
            link.Produce(request);
        });

    private sealed record Dimension(string Name, string Title, int[] Sizes, Action<Trial, int> Measure, string SiloOptions = "");
}
