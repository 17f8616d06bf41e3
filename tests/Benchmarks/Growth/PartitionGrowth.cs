using StreamCoord.Benchmarks.Comparing;
using StreamCoord.Benchmarks.Kafka;
using StreamCoord.Benchmarks.Measuring;

namespace StreamCoord.Benchmarks.Growth;

/// <summary>Measures the cost of a record in new, open, closed and busy partitions.</summary>
internal static class PartitionGrowth
{
    /// <summary>Closes files early. This shortens the run, and 10,000 open partitions can exceed the limit on open files.</summary>
    public const string SiloOptions = "--StreamCoord:Log:IdleCloseMs=500";

    private const int PartitionsPerRequest = 100;

    public static void MeasureManyTopics(Trial trial, int partitions) => Measure(trial, partitions, perTopic: PartitionsPerRequest);

    public static void MeasureOneTopic(Trial trial, int partitions) => Measure(trial, partitions, perTopic: partitions);

    /// <summary>Writes small batches to all partitions continuously, with two requests in flight.</summary>
    public static void MeasureBusy(Trial trial, int partitions)
    {
        using var link = new KafkaLink(trial.Server.Endpoint);
        var frame = new ProduceFrame("busy", ProduceFrame.Batch(), [.. Enumerable.Range(0, partitions)]);
        link.EnsureTopic("busy", partitions);
        link.Produce(frame);
        // Longer than the period of the write-ahead log, so that it includes a checkpoint.
        (Latencies latencies, Cost cost) = (trial with { Duration = TimeSpan.FromSeconds(12) }).Measure(limit =>
            link.Produce(frame, 2, limit)
        );
        trial.Report("One batch to each, ms", cost.Elapsed.TotalMilliseconds / latencies.Count);
        trial.Report("Server CPU per batch, µs", cost.Cpu.TotalMicroseconds / latencies.Count / partitions);
        trial.MeasureRestart(new ProduceFrame("busy", ProduceFrame.Batch()));
    }

    // Writes one record to every partition when it is new, and again after it has closed its files. In between, it writes as many records
    // to the last 100 partitions, which stay open.
    private static void Measure(Trial trial, int partitions, int perTopic)
    {
        KafkaWorkloads.Suite.WarmUp(trial);
        using var link = new KafkaLink(trial.Server.Endpoint);
        byte[] batch = ProduceFrame.Batch();
        string[] topics = [.. Enumerable.Range(0, partitions / perTopic).Select(i => $"topic{i}")];
        int[][] chunks = [.. Enumerable.Range(0, perTopic).Chunk(PartitionsPerRequest)];
        ProduceFrame[] frames = [.. topics.SelectMany(topic => chunks.Select(chunk => new ProduceFrame(topic, batch, chunk)))];

        trial.MeasureOnce("Create", () => Array.ForEach(topics, topic => link.EnsureTopic(topic, perTopic)));
        Write("First records", frames);
        Write("Records to open partitions", [.. Enumerable.Repeat(frames[^1], frames.Length)]);
        trial.ReportMemory();
        trial.MeasureIdle(TimeSpan.FromSeconds(10));
        Write("Records to closed partitions", frames);
        trial.MeasureRestart(new ProduceFrame(topics[0], batch));

        void Write(string row, ProduceFrame[] requests)
        {
            Cost cost = trial.MeasureOnce(row, () => Array.ForEach(requests, link.Produce));
            trial.Report($"{row}, server CPU ms per record", cost.Cpu.TotalMilliseconds / partitions);
        }
    }
}
