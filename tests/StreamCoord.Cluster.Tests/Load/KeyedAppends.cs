using System.Collections.Concurrent;
using Confluent.Kafka;
using StreamCoord.Cluster.Tests.Running;

namespace StreamCoord.Cluster.Tests.Load;

/// <summary>
/// Writes to a topic as fast as it acknowledges, and counts the acknowledged records that a fault has lost. Every other record replaces an
/// earlier one, so that compaction has work. For one caller.
/// </summary>
internal sealed class KeyedAppends(string topic, Acks acks)
{
    public const int Partitions = 3;

    private const int InFlightMax = 60;

    private readonly ConcurrentDictionary<string, TopicPartitionOffset> _kept = new();
    private int _sent;
    private int _acknowledged;

    public string Topic => topic;

    /// <summary>The acknowledged records that nothing replaces.</summary>
    public int Acknowledged => Volatile.Read(ref _acknowledged);

    public int Lost { get; private set; }

    public async Task RunAsync(string servers, CancellationToken stop)
    {
        var config = new ProducerConfig
        {
            BootstrapServers = servers,
            Acks = acks,
            LingerMs = 1,
        };
        using var places = new SemaphoreSlim(InFlightMax);
        using IProducer<string, string> producer = new ProducerBuilder<string, string>(config).SetLogHandler((_, _) => { }).Build();
        try
        {
            while (true)
            {
                await places.WaitAsync(stop);
                bool isKept = ++_sent % 2 == 0;
                string key = isKept ? $"key-{_sent}" : "replaced";
                producer.Produce(
                    new Confluent.Kafka.TopicPartition(topic, _sent % Partitions),
                    new() { Key = key, Value = ValueOf(key) },
                    report =>
                    {
                        if (isKept && !report.Error.IsError)
                        {
                            _kept[key] = report.TopicPartitionOffset;
                            Interlocked.Increment(ref _acknowledged);
                        }
                        places.Release();
                    }
                );
            }
        }
        catch (OperationCanceledException)
        {
            // The records in flight are given up.
        }
    }

    /// <summary>Reads the whole topic, and returns how many more records are not at their offsets.</summary>
    public int CountNewlyLost(string servers)
    {
        var config = new ConsumerConfig
        {
            BootstrapServers = servers,
            GroupId = topic,
            EnableAutoCommit = false,
            EnablePartitionEof = true,
            FetchWaitMaxMs = 10,
            CheckCrcs = true,
        };
        using IConsumer<string, string> consumer = new ConsumerBuilder<string, string>(config).SetLogHandler((_, _) => { }).Build();
        HashSet<int> unread = [.. Enumerable.Range(0, Partitions)];
        consumer.Assign(unread.Select(partition => new TopicPartitionOffset(topic, partition, Confluent.Kafka.Offset.Beginning)));
        HashSet<string> missing = [.. _kept.Keys];
        while (unread.Count > 0)
        {
            ConsumeResult<string, string> read = consumer.Consume(TestCluster.WholeLimit)
                ?? throw new TimeoutException($"{topic} cannot be read.");
            if (read.IsPartitionEOF)
            {
                unread.Remove(read.Partition);
            }
            else if (
                _kept.GetValueOrDefault(read.Message.Key) == read.TopicPartitionOffset
                && read.Message.Value == ValueOf(read.Message.Key)
            )
            {
                missing.Remove(read.Message.Key);
            }
        }
        Lost += missing.Count(key => _kept.TryRemove(key, out _));
        return missing.Count;
    }

    private static string ValueOf(string key) => key.PadRight(100, '.');
}
