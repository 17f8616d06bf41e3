using System.CommandLine;
using System.Globalization;
using System.Text.RegularExpressions;
using StreamCoord.Benchmarks.Cluster;
using StreamCoord.Benchmarks.Machine;
using StreamCoord.Benchmarks.Measuring;

namespace StreamCoord.Benchmarks.Kafka;

/// <summary>Runs Kafka's own three tools with their defaults against servers that take turns. A first turn warms each server up.</summary>
internal static class KafkaTools
{
    private const string ProducerRate = @"([\d.]+) records/sec[^\n]*99\.9th";

    private static readonly ToolLoad[] Loads =
    [
        Produce("produce-one", "Produce 1 KiB, one partition", "one", records: 400_000, sizeBytes: 1024),
        Produce("produce-six", "Produce 1 KiB, six partitions", "six", records: 400_000, sizeBytes: 1024),
        Produce("produce-small", "Produce 100 bytes, six partitions", "six-small", records: 2_000_000, sizeBytes: 100),
        // The last column is the rate without the time to join the group.
        new(
            "consume",
            "Consume 1 KiB, six partitions",
            "six",
            "records/s",
            "kafka-consumer-perf-test.sh --num-records 800000",
            @"([\d.]+)\s*$"
        )
        {
            Needs = "produce-six",
        },
        new(
            "latency",
            "From producer to consumer",
            "latency",
            "mean ms",
            "kafka-e2e-latency.sh --num-records 5000 --producer-acks all --record-size 100",
            @"Avg latency: ([\d.]+)"
        ),
    ];

    public static Task<int> RunAsync(string[] arguments)
    {
        Argument<string[]> servers = new("servers") { Arity = ArgumentArity.OneOrMore, Description = Contenders.Usage };
        Option<string> only = new("--only")
        {
            Description = $"Beginnings of names, separated by commas: {string.Join(", ", Loads.Select(load => load.Name))}.",
        };
        Option<int> turns = new("--turns") { DefaultValueFactory = _ => 3, Description = "How often each load is measured." };
        RootCommand command = new("Compares servers under Kafka's tools. Their data is in TMPDIR.") { servers, only, turns };
        command.SetAction(
            async (parsed, _) =>
            {
                await using var contenders = new Contenders();
                foreach (string server in parsed.GetRequiredValue(servers))
                {
                    await contenders.AddAsync(server, usesDatabase: false);
                }
                string[] prefixes = (parsed.GetValue(only) ?? "").Split(',');
                ToolLoad[] chosen =
                [
                    .. Loads.Where(load => prefixes.Any(prefix => load.Name.StartsWith(prefix, StringComparison.Ordinal))),
                ];
                var table = new ResultTable();
                foreach (ToolLoad load in Loads.Where(load => chosen.Any(each => each == load || each.Needs == load.Name)))
                {
                    Alternate(load, [.. contenders.All], parsed.GetValue(turns), table);
                }
                table.Print("Tool");
            }
        );
        return command.Parse(arguments).InvokeAsync(new InvocationConfiguration { EnableDefaultExceptionHandler = false });
    }

    private static void Alternate(ToolLoad load, List<Contender> servers, int turns, ResultTable table)
    {
        servers.ForEach(server =>
            ClusterWorkloads.EnsureTopic(server, load.Topic, load.Topic.StartsWith("six", StringComparison.Ordinal) ? 6 : 1)
        );
        servers.Reverse();
        for (int turn = -1; turn < turns; turn++, servers.Reverse())
        {
            foreach (Contender server in servers)
            {
                PageCache.PrepareFor(load.SentBytes);
                BareDisk.FlushAll();
                long writtenBefore = BareDisk.ReadWrittenBytes(Path.GetTempPath());
                string command = $"KAFKA_JMX_OPTS=-XX:-ManagementServer '{KafkaBrokers.Home}'/bin/{load.Command} --topic {load.Topic}";
                (string output, Cost cost) = Cost.Of(new ProcessTree(server.ProcessIds), () =>
                    Programs.Run($"{command} --bootstrap-server {server.Kafka}")
                );
                BareDisk.FlushAll();
                if (turn >= 0)
                {
                    table.Add(
                        $"{load.Row}, {load.Unit}",
                        server.Name,
                        double.Parse(Regex.Match(output, load.Figure).Groups[1].Value, CultureInfo.InvariantCulture)
                    );
                    table.Add($"{load.Row}, server CPU s", server.Name, cost.Cpu.TotalSeconds);
                    if (load.SentBytes > 0)
                    {
                        double writtenBytes = BareDisk.ReadWrittenBytes(Path.GetTempPath()) - writtenBefore;
                        table.Add($"{load.Row}, bytes written ÷ sent", server.Name, writtenBytes / load.SentBytes);
                    }
                }
            }
        }
    }

    private static ToolLoad Produce(string name, string row, string topic, int records, int sizeBytes) =>
        new(
            name,
            row,
            topic,
            "records/s",
            $"kafka-producer-perf-test.sh --num-records {records} --record-size {sizeBytes} --throughput -1",
            ProducerRate
        )
        {
            SentBytes = (long)records * sizeBytes,
        };

    /// <summary>A command of Kafka, and the pattern whose first group is the figure in its output.</summary>
    private sealed record ToolLoad(string Name, string Row, string Topic, string Unit, string Command, string Figure)
    {
        public long SentBytes { get; init; }

        /// <summary>The load that fills its topic.</summary>
        public string? Needs { get; init; }
    }
}
