using System.Diagnostics;
using Confluent.Kafka;
using StreamCoord.TestSupport;
using KafkaPartition = Confluent.Kafka.TopicPartition;

namespace StreamCoord.Cluster.Tests.Load;

/// <summary>
/// A librdkafka application that copies one record in each transaction, and aborts a third of them. It asks its group where to continue
/// each time, so a wrong offset doubles or skips a record. It has two partitions, so that a commit does not always overwrite the offset of
/// the aborted transaction before it. Blocks its thread.
/// </summary>
internal sealed class TransformLoop(string servers, string input, string output, int number, int seed)
{
    public const int Partitions = 2;

    private static readonly TimeSpan Limit = RealTime.Limit(seconds: 60);

    private readonly long[] _copied = new long[Partitions];
    private int _ended;

    /// <summary>The number of transactions that have ended. Any thread may read it.</summary>
    public int Ended => Volatile.Read(ref _ended);

    /// <summary>The values of the committed transactions. Read it after <see cref="Run"/>.</summary>
    public IEnumerable<string> Copied =>
        _copied.SelectMany((count, index) => Enumerable.Range(0, (int)count).Select(offset => ValueOf(PartitionOf(index), offset)));

    public static string ValueOf(int partition, int offset) => FormattableString.Invariant($"{partition}:{offset}");

    public void Run(CancellationToken stop)
    {
        var random = new Random(seed + number);
        string id = FormattableString.Invariant($"{output}-{number}");
        using IConsumer<Null, string> consumer = new ConsumerBuilder<Null, string>(
            new ConsumerConfig
            {
                BootstrapServers = servers,
                GroupId = id,
                EnableAutoCommit = false,
                FetchWaitMaxMs = 10,
                MaxPartitionFetchBytes = 4_096,
                QueuedMinMessages = 1,
                FetchQueueBackoffMs = 10,
            }
        ).SetLogHandler((_, _) => { }).Build();
        using IProducer<Null, string> producer = new ProducerBuilder<Null, string>(
            new ProducerConfig
            {
                BootstrapServers = servers,
                TransactionalId = id,
                TransactionTimeoutMs = 600_000,
            }
        ).SetLogHandler((_, _) => { }).Build();
        producer.InitTransactions(Limit);
        while (!stop.IsCancellationRequested)
        {
            int index = random.Next(Partitions);
            var partition = new KafkaPartition(input, PartitionOf(index));
            long next = ReadCommitted(consumer, partition);
            Assert.True(next == _copied[index], $"Group {id} is at {next} in {partition}, but has committed {_copied[index]}.");
            consumer.Assign(new TopicPartitionOffset(partition, next));
            producer.BeginTransaction();
            producer.Produce(output, new() { Value = consumer.Consume(Limit).Message.Value });
            _copied[index] += TryCommit(producer, new(partition, next + 1), consumer, aborts: random.Next(3) == 0) ? 1 : 0;
            Interlocked.Increment(ref _ended);
        }
    }

    private static bool TryCommit(
        IProducer<Null, string> producer,
        TopicPartitionOffset offset,
        IConsumer<Null, string> consumer,
        bool aborts
    )
    {
        try
        {
            producer.SendOffsetsToTransaction([offset], consumer.ConsumerGroupMetadata, Limit);
            producer.Flush(Limit);
            if (!aborts)
            {
                producer.CommitTransaction(Limit);
                return true;
            }
        }
        catch (KafkaTxnRequiresAbortException)
        {
            // The client has given up on a coordinator that kept moving.
        }
        producer.AbortTransaction(Limit);
        return false;
    }

    // The client gives up after a few changes of the coordinator. An offset that stays unstable fails the test.
    private static long ReadCommitted(IConsumer<Null, string> consumer, KafkaPartition partition)
    {
        long since = Stopwatch.GetTimestamp();
        while (true)
        {
            try
            {
                return Math.Max(0, consumer.Committed([partition], Limit)[0].Offset.Value);
            }
            catch (KafkaException) when (Stopwatch.GetElapsedTime(since) < Limit) { }
        }
    }

    private int PartitionOf(int index) => (number * Partitions) + index;
}
