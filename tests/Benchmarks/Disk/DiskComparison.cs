using System.CommandLine;
using System.Diagnostics;
using OxyPlot;
using OxyPlot.Axes;
using OxyPlot.Series;
using StreamCoord.Benchmarks.Cluster;
using StreamCoord.Benchmarks.Machine;
using StreamCoord.Benchmarks.Measuring;
using StreamCoord.Benchmarks.Steady;

namespace StreamCoord.Benchmarks.Disk;

/// <summary>Measures live records and znodes on a disk with a budget. Each load gets a new server, and only one runs at a time.</summary>
internal sealed class DiskComparison(string[] volumes, int seconds, int warmUpSeconds)
{
    private const string PlotFile = "disk.svg";

    private readonly ResultTable _table = new();
    private readonly ChartSheet _charts = new();

    /// <summary>Parses the options, prints the table, writes the plot and returns the exit code.</summary>
    public static Task<int> RunAsync(string[] arguments)
    {
        string names = string.Join(',', DiskLoad.All.Where(load => !load.NeedsCluster).Select(load => load.Name));
        string clusterNames = string.Join(',', DiskLoad.All.Where(load => load.NeedsCluster).Select(load => load.Name));
        Argument<string[]> servers = new("servers")
        {
            Arity = ArgumentArity.OneOrMore,
            Description = "SILO, 'kafka', or 'kafka-flushed' for Kafka with flush.messages=1.",
        };
        Option<string> volumes = new("--volumes") { Required = true, Description = "A directory for each silo, separated by commas." };
        Option<string> only = new("--only")
        {
            DefaultValueFactory = _ => names,
            Description = $"The loads. Three silos run {clusterNames}.",
        };
        Option<int> seconds = new("--seconds") { DefaultValueFactory = _ => 60, Description = "How long each load is measured." };
        Option<int> warmUp = new("--warm-up") { DefaultValueFactory = _ => 15, Description = "The seconds of live records before that." };
        RootCommand command = new($"Compares servers on a slow disk, and writes {PlotFile}.") { servers, volumes, only, seconds, warmUp };
        command.SetAction(
            (parsed, _) =>
                new DiskComparison(
                    Array.ConvertAll(parsed.GetRequiredValue(volumes).Split(','), Path.GetFullPath),
                    parsed.GetValue(seconds),
                    parsed.GetValue(warmUp)
                ).CompareAsync(
                    parsed.GetRequiredValue(servers),
                    Array.ConvertAll(parsed.GetRequiredValue(only).Split(','), name =>
                        Array.Find(DiskLoad.All, load => load.Name == name)
                        ?? throw new UsageException($"'{name}' is not one of {names},{clusterNames}.")
                    )
                )
        );
        return command.Parse(arguments).InvokeAsync(new InvocationConfiguration { EnableDefaultExceptionHandler = false });
    }

    private static Task<T> OnThread<T>(Func<T> work) => Task.Factory.StartNew(work, TaskCreationOptions.LongRunning);

    private static Task<(Latencies Latencies, int Disconnections)>? WriteZNodes(DiskServer server, int duration) =>
        server.ZooKeeper is { } endpoint ? OnThread(() => ZNodeWriter.Run(endpoint, duration)) : null;

    private static int SumEpochs(DiskServer server, DiskLoad load) =>
        load.NeedsCluster
            ? ((string[])[load.Name, BulkClients.Topic, "__znodes"]).SelectMany(server.Describe).Sum(each => Math.Max(each.LeaderEpoch, 0))
            : 0;

    private async Task CompareAsync(string[] servers, DiskLoad[] loads)
    {
        if (loads.Any(load => load.NeedsCluster) && (volumes.Length != BenchmarkCluster.NodeCount || servers.Any(DiskServer.IsKafka)))
        {
            throw new UsageException("A load on three silos needs three volumes, and does not run on Kafka.");
        }
        foreach (DiskLoad load in loads)
        {
            PlotModel chart = ChartSheet.Begin();
            chart.Axes.Add(new LinearAxis { Position = AxisPosition.Bottom, Title = $"Seconds of the load '{load.Name}'" });
            chart.Axes.Add(
                new LogarithmicAxis
                {
                    Position = AxisPosition.Left,
                    AxisTitleDistance = 16,
                    Title = "Longest wait, ms",
                    Minimum = 1,
                }
            );
            foreach ((int index, string name) in servers.Index())
            {
                await using var server = new DiskServer(volumes);
                await server.StartAsync(name, load);
                await MeasureAsync(server, load, DiskServer.IsKafka(name) ? name : $"Silo {index + 1}", chart);
            }
            _charts.Add(chart);
        }
        _table.Print("Load");
        _charts.Save(PlotFile);
    }

    private async Task MeasureAsync(DiskServer server, DiskLoad load, string column, PlotModel chart)
    {
        int rate = load.Live.Rate;
        var bulk = new BulkClients(server, load);
        await server.CreateTopicAsync(load.Name, load.Live.Partitions);
        await bulk.PrepareAsync();
        using var clients = new LibrdkafkaClients(load.Live, server.Kafka, caPath: "");
        await Task.WhenAll(
            WriteZNodes(server, warmUpSeconds) ?? Task.CompletedTask,
            OnThread(() => clients.Run(rate, rate * warmUpSeconds))
        );
        BareDisk.FlushAll();

        (long writtenBefore, int epochsBefore, var clock) = (
            BareDisk.ReadWrittenBytes(server.DataDirectory),
            SumEpochs(server, load),
            Stopwatch.StartNew()
        );
        Task<double> bulkRate = OnThread(() => bulk.Run(Limit.FromNow(TimeSpan.FromSeconds(seconds))) / clock.Elapsed.TotalSeconds);
        Task<(Latencies Latencies, int Disconnections)>? znodes = WriteZNodes(server, seconds);
        Report("records", clients.Measure(rate, rate * seconds));
        if (znodes is not null)
        {
            Report("znodes", (await znodes).Latencies);
            Add("disconnections", (await znodes).Disconnections);
        }
        if (load.Bulk == BulkKind.None)
        {
            BareDisk.FlushAll();
            Add(
                "written ÷ sent",
                (BareDisk.ReadWrittenBytes(server.DataDirectory) - writtenBefore) / ((double)rate * seconds * SteadyLoad.RecordBytes)
            );
        }
        else
        {
            Add("bulk MB/s", await bulkRate / 1e6);
        }
        if (load.NeedsCluster)
        {
            Add("elections", SumEpochs(server, load) - epochsBefore);
        }

        void Add(string figure, double value) => _table.Add($"{load.Name}, {figure}", column, value);

        void Report(string what, Latencies latencies)
        {
            DataPoint[] points = [.. latencies.LongestMs(parts: seconds).Select((ms, second) => new DataPoint(second, ms))];
            chart.Series.Add(new LineSeries { Title = $"{column}, {what}", ItemsSource = points });
            Add($"{what} p50 ms", latencies.PercentileMs(50));
            Add($"{what} p99 ms", latencies.PercentileMs(99));
            Add($"{what} longest ms", latencies.PercentileMs(100));
        }
    }
}
