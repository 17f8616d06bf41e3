using System.Diagnostics;
using StreamCoord.Benchmarks.Comparing;
using StreamCoord.Benchmarks.Machine;
using StreamCoord.Benchmarks.Measuring;

namespace StreamCoord.Benchmarks.Kafka;

/// <summary>
/// The workloads of <c>compare-kafka</c>. Each has its own topic, with one partition unless noted, and the server's default durability. Raw
/// workloads count the bytes of batches; librdkafka workloads count the bytes of values.
/// </summary>
internal static class KafkaWorkloads
{
    private const int InFlight = 5;

    public static Suite Suite { get; } =
        new(
            "Kafka",
            FirstWrite,
            WarmUp,
            [
                OnTopic("produce-100", topic => ProduceWithLibrdkafka(topic, "librdkafka produce 100 B", 100)),
                OnTopic("produce-1k", topic => ProduceWithLibrdkafka(topic, "librdkafka produce 1 KiB", 1024)),
                OnTopic("consume-100", topic => ConsumeWithLibrdkafka(topic, "librdkafka consume 100 B", 100, 200_000_000)),
                OnTopic("consume-1k", topic => ConsumeWithLibrdkafka(topic, "librdkafka consume 1 KiB", 1024, 500_000_000)),
                OnTopic("java", topic => Produce(topic, "Java-like produce 1 KiB", ProduceFrame.Batch(16 * 1024, 1024))),
                OnTopic("batch-64k", topic => Produce(topic, "Produce 64 KiB batches", ProduceFrame.Batch(64 * 1024))),
                OnTopic("batch-1m", ProduceLarge),
                new("few-partitions", trial => ProduceToPartitions(trial, 6)),
                new("partitions", trial => ProduceToPartitions(trial, 48)),
                OnTopic("fetch", Fetch),
                OnTopic("small", ProduceSmall),
                OnTopic("end-to-end", EndToEnd),
            ]
        );

    private static Workload OnTopic(string name, Action<Topic> measure) => new(name, trial =>
        {
            using var link = new KafkaLink(trial.Server.Endpoint);
            link.EnsureReadyTopic(name);
            measure(new Topic(trial, link, name));
        });

    private static void FirstWrite(string endpoint)
    {
        using var link = new KafkaLink(endpoint);
        link.EnsureTopic("first");
        link.Produce(new ProduceFrame("first", ProduceFrame.Batch()));
    }

    private static void WarmUp(Trial trial)
    {
        using var link = new KafkaLink(trial.Server.Endpoint);
        link.EnsureReadyTopic("warm-up");
        var frame = new ProduceFrame("warm-up", ProduceFrame.Batch(4 * 1024));
        var limit = Limit.FromNow(1.5 * trial.Duration);
        for (long offset = 0; limit.AllowsMore(offset); offset = link.ReceiveFetch().NextOffset)
        {
            link.Produce(frame, InFlight, Limit.Requests(InFlight));
            link.SendFetch("warm-up", offset);
        }
    }

    private static void ProduceWithLibrdkafka(Topic topic, string row, int valueBytes)
    {
        using var producer = Librdkafka.Producer(topic.Trial.Server.Endpoint, topic.Name, valueBytes);
        (long records, Cost cost) = topic.Trial.MeasureWrites(limit =>
        {
            long start = topic.Link.EndOffset(topic.Name);
            long sent = producer.Produce(limit);
            long stored = topic.Link.EndOffset(topic.Name) - start;
            return stored == sent ? sent : throw new InvalidOperationException($"The server stored {stored} of {sent} records.");
        });
        ReportRecords(topic.Trial, row, records, valueBytes, cost);
    }

    private static void ConsumeWithLibrdkafka(Topic topic, string row, int valueBytes, long topicBytes)
    {
        long end = Fill(topic, ProduceFrame.Batch(1_000_000, valueBytes), topicBytes);
        using var consumer = Librdkafka.Consumer(topic.Trial.Server.Endpoint, topic.Name);
        (long records, Cost cost) = topic.Trial.Measure(limit => consumer.Consume(end, limit));
        ReportRecords(topic.Trial, row, records, valueBytes, cost);
    }

    private static void Produce(Topic topic, string row, byte[] batch) => Produce(topic, row, new ProduceFrame(topic.Name, batch));

    private static void ProduceLarge(Topic topic)
    {
        byte[] batch = ProduceFrame.Batch(1_000_000);
        Produce(topic, "Produce 1 MB batches", batch);
        PageCache.PrepareFor(topic.Trial.Duration / 2);
        Latencies bare = BareDisk.Append(batch.Length, Limit.FromNow(topic.Trial.Duration / 2));
        topic.Trial.Report("Bare append and fdatasync of 1 MB, MB/s", batch.Length / bare.MeanMs / 1e3);
    }

    private static void ProduceToPartitions(Trial trial, int count)
    {
        using var link = new KafkaLink(trial.Server.Endpoint);
        var topic = new Topic(trial, link, $"partitions-{count}");
        var frame = new ProduceFrame(topic.Name, ProduceFrame.Batch(1024), [.. Enumerable.Range(0, count)]);
        link.EnsureTopic(topic.Name, count);
        link.Produce(frame);
        Produce(topic, $"Produce 1 KiB batches to {count} partitions", frame);
    }

    private static void Produce(Topic topic, string row, ProduceFrame frame)
    {
        (Latencies latencies, Cost cost) = topic.Trial.MeasureWrites(limit => topic.Link.Produce(frame, InFlight, limit));
        new Transfer(latencies.Count * frame.PayloadBytes, latencies).Report(row, cost, topic.Trial.Report);
    }

    private static void Fetch(Topic topic)
    {
        long end = Fill(topic, ProduceFrame.Batch(64 * 1024), 250_000_000);
        (Transfer transfer, Cost cost) = topic.Trial.Measure(limit =>
        {
            var latencies = new Latencies();
            long totalBytes = 0;
            for (long offset = 0; limit.AllowsMore(latencies.Count); offset %= end)
            {
                long started = Stopwatch.GetTimestamp();
                topic.Link.SendFetch(topic.Name, offset);
                (offset, int sizeBytes) = topic.Link.ReceiveFetch();
                latencies.Add(Stopwatch.GetElapsedTime(started));
                totalBytes += sizeBytes;
            }
            return new Transfer(totalBytes, latencies);
        });
        transfer.Report("Fetch 1 MiB of cached data", cost, topic.Trial.Report);
    }

    private static void ProduceSmall(Topic topic)
    {
        Trial trial = topic.Trial;
        byte[] batch = ProduceFrame.Batch();
        var frame = new ProduceFrame(topic.Name, batch);
        Latencies bare = BareDisk.Append(batch.Length, Limit.FromNow(trial.Duration / 8));
        (Latencies latencies, Cost cost) = trial.Measure(limit => topic.Link.Produce(frame, 1, limit));
        bare.Add(BareDisk.Append(batch.Length, Limit.FromNow(trial.Duration / 8)));
        trial.Report("One small batch in flight, p50 ms", latencies.PercentileMs(50));
        trial.Report("One small batch in flight, p99 ms", latencies.PercentileMs(99));
        trial.Report("One small batch in flight, server CPU µs per request", cost.Cpu.TotalMicroseconds / latencies.Count);
        trial.Report("Bare append and fdatasync, p50 ms", bare.PercentileMs(50));
        trial.Report("One small batch ÷ bare append", latencies.PercentileMs(50) / bare.PercentileMs(50));
    }

    private static void EndToEnd(Topic topic)
    {
        using var consumer = new KafkaLink(topic.Trial.Server.Endpoint);
        var frame = new ProduceFrame(topic.Name, ProduceFrame.Batch());
        long offset = topic.Link.EndOffset(topic.Name);
        (Latencies measured, _) = topic.Trial.Measure(limit =>
        {
            var latencies = new Latencies();
            while (limit.AllowsMore(latencies.Count))
            {
                consumer.SendFetch(topic.Name, offset);
                Thread.Sleep(1); // The fetch must be waiting when the record arrives.
                long started = Stopwatch.GetTimestamp();
                topic.Link.Send(frame.Bytes);
                offset = consumer.ReceiveFetch().NextOffset;
                latencies.Add(Stopwatch.GetElapsedTime(started));
                topic.Link.ReceiveAcknowledgement();
            }
            return latencies;
        });
        topic.Trial.Report("Producer to waiting consumer, p50 ms", measured.PercentileMs(50));
        topic.Trial.Report("Producer to waiting consumer, p99 ms", measured.PercentileMs(99));
    }

    // Fills the topic in the first turn. Returns the end offset.
    private static long Fill(Topic topic, byte[] batch, long totalBytes)
    {
        if (topic.Link.EndOffset(topic.Name) == 0)
        {
            topic.Link.Produce(new ProduceFrame(topic.Name, batch), InFlight, Limit.Requests(totalBytes / batch.Length));
            BareDisk.FlushAll();
        }
        return topic.Link.EndOffset(topic.Name);
    }

    private static void ReportRecords(Trial trial, string row, long records, int valueBytes, Cost cost)
    {
        trial.Report($"{row}, k/s", records / cost.Elapsed.TotalSeconds / 1e3);
        trial.Report($"{row}, server CPU s per GB", cost.Cpu.TotalSeconds / (records * valueBytes / 1e9));
        trial.Report($"{row}, client CPU s per GB", cost.ClientCpu.TotalSeconds / (records * valueBytes / 1e9));
    }

    private sealed record Topic(Trial Trial, KafkaLink Link, string Name);
}
