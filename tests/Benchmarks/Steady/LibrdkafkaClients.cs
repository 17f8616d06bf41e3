using System.Diagnostics;
using StreamCoord.Benchmarks.Kafka;
using StreamCoord.Benchmarks.Measuring;

namespace StreamCoord.Benchmarks.Steady;

/// <summary>Makes a load with librdkafka. Each reader has a thread.</summary>
internal sealed class LibrdkafkaClients : ISteadyClients
{
    private const long Untimed = 0;

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    private readonly Random _keys = new(1);
    private readonly Librdkafka[] _producers;
    private readonly Thread[] _readers;

    // What the readers have yet to receive: first a record of each partition, then those of a run.
    private readonly CountdownEvent _missing;

    // One for each reader. Run replaces them while no timed record is in flight.
    private volatile Latencies[] _latencies = [];
    private volatile bool _isStopping;

    public LibrdkafkaClients(SteadyLoad load, string endpoint, string caPath)
    {
        (string, string)[] settings =
        [
            ("log_level", "3"),
            ("socket.nagle.disable", "true"),
            ("security.protocol", load.UsesTls ? "ssl" : "plaintext"),
            ("ssl.ca.location", caPath),
            ("ssl.endpoint.identification.algorithm", "none"),
        ];
        _missing = new CountdownEvent(load.Readers * load.Partitions);
        _producers =
        [
            .. Enumerable
                .Range(0, load.Producers)
                .Select(_ =>
                    Librdkafka.Producer(endpoint, load.Name, SteadyLoad.RecordBytes, [("enable.idempotence", "true"), .. settings])
                ),
        ];
        _readers =
        [
            .. Enumerable
                .Range(0, load.Readers)
                .Select(reader => new Thread(() => Read(reader, Librdkafka.StartAtEnd(endpoint, load.Name, load.Partitions, settings)))
                {
                    IsBackground = true,
                }),
        ];
        Array.ForEach(_readers, reader => reader.Start());
        for (var waited = Stopwatch.StartNew(); !_missing.Wait(millisecondsTimeout: 500); )
        {
            ThrowUnless(waited.Elapsed < Patience);
            foreach (int partition in Enumerable.Range(0, load.Partitions))
            {
                Array.ForEach(_producers, producer => producer.Send(key: 0, Untimed, partition));
            }
        }
    }

    public (double P50Ms, double P99Ms) Run(int rate, int count)
    {
        Latencies all = Measure(rate, count);
        return (all.PercentileMs(50), all.PercentileMs(99));
    }

    /// <summary>Like <see cref="Run"/>, but returns the latency of each record.</summary>
    public Latencies Measure(int rate, int count)
    {
        _latencies = Array.ConvertAll(_readers, _ => new Latencies());
        _missing.Reset(count * _readers.Length);
        foreach ((int index, long due) in SteadyLoad.Pace(rate, count).Index())
        {
            _producers[index % _producers.Length].Send(_keys.Next(), due);
        }
        ThrowUnless(_missing.Wait(Patience));
        var all = new Latencies();
        Array.ForEach(_latencies, all.Add);
        return all;
    }

    public void Dispose()
    {
        _isStopping = true;
        Array.ForEach(_readers, reader => reader.Join());
        Array.ForEach(_producers, producer => producer.Dispose());
        _missing.Dispose();
    }

    private void ThrowUnless(bool isInTime)
    {
        if (!isInTime)
        {
            throw new TimeoutException($"The readers still lack {_missing.CurrentCount} records.");
        }
    }

    private void Read(int reader, Librdkafka consumer)
    {
        using Librdkafka owned = consumer;
        HashSet<int> reached = [];
        while (!_isStopping)
        {
            switch (consumer.TryReceive())
            {
                case (int partition, Untimed) when reached.Add(partition):
                    _missing.Signal();
                    break;
                case (_, not Untimed and long due):
                    _latencies[reader].Add(Stopwatch.GetElapsedTime(due));
                    _missing.Signal();
                    break;
            }
        }
    }
}
