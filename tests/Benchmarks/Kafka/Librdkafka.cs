using System.Runtime.InteropServices;
using System.Text;
using StreamCoord.Benchmarks.Measuring;

namespace StreamCoord.Benchmarks.Kafka;

/// <summary>
/// A producer or consumer for a topic. Calls the system's librdkafka (Debian: librdkafka1) directly, because a managed
/// wrapper's work per record would limit the result. Owns the native handles. Not thread-safe.
/// </summary>
internal sealed unsafe partial class Librdkafka : IDisposable
{
    private const string Library = "librdkafka.so.1";
    private const int TimeoutMs = 30_000;
    private const int RecordsPerCall = 1_000;

    private const int AnyPartition = -1;
    private const int CopyAndBlock = 2 | 4;
    private const long EndOffset = -1;

    private readonly nint _client;
    private readonly nint _topic;

    // Pinned, because librdkafka reads it until the records are delivered.
    private readonly byte[] _value;

    // Receives the records of all partitions, after StartAtEnd.
    private nint _queue;
    private int _startedCount;

    private Librdkafka(ClientType type, string endpoint, string topic, int valueBytes, params (string, string)[] settings)
    {
        _value = GC.AllocateArray<byte>(valueBytes, pinned: true);
        new Random(1).NextBytes(_value);
        byte[] error = new byte[512];
        nint configuration = NewConfiguration();
        foreach ((string name, string value) in settings.Append(("bootstrap.servers", endpoint)))
        {
            Check($"Setting {name}", Configure(configuration, name, value, error, error.Length));
        }
        _client = NewClient(type, configuration, error, error.Length);
        _topic =
            _client != 0 ? NewTopic(_client, topic, 0) : throw new InvalidOperationException(Encoding.UTF8.GetString(error).Trim('\0'));
    }

    private enum ClientType
    {
        Producer,
        Consumer,
    }

    public static Librdkafka Producer(string endpoint, string topic, int valueBytes, params (string, string)[] settings) =>
        new(ClientType.Producer, endpoint, topic, valueBytes, [("linger.ms", "5"), .. settings]);

    /// <summary>Returns a consumer at the end of every partition, for <see cref="TryReceive"/>.</summary>
    public static Librdkafka StartAtEnd(string endpoint, string topic, int partitionCount, params (string, string)[] settings)
    {
        var consumer = new Librdkafka(ClientType.Consumer, endpoint, topic, valueBytes: 0, settings);
        for (consumer._queue = NewQueue(consumer._client); consumer._startedCount < partitionCount; consumer._startedCount++)
        {
            Check("Starting the consumer", StartQueueing(consumer._topic, consumer._startedCount, EndOffset, consumer._queue));
        }
        return consumer;
    }

    /// <summary>Raises the queue limits, because librdkafka stops fetching for up to a second when it reaches one.</summary>
    public static Librdkafka Consumer(string endpoint, string topic) =>
        new(
            ClientType.Consumer,
            endpoint,
            topic,
            valueBytes: 0,
            ("queued.min.messages", "10000000"),
            ("queued.max.messages.kbytes", "2000000"),
            ("fetch.wait.max.ms", "1")
        );

    /// <summary>Returns the number of records sent. There are no delivery reports, so the caller must check the end offset.</summary>
    public long Produce(Limit limit)
    {
        var messages = new Message[RecordsPerCall];
        Array.Fill(messages, new Message { Value = Marshal.UnsafeAddrOfPinnedArrayElement(_value, 0), ValueBytes = _value.Length });
        long count = 0;
        while (limit.AllowsMore(count))
        {
            int queued = ProduceBatch(_topic, partition: 0, flags: 0, messages, messages.Length);
            count += queued;
            if (queued < messages.Length)
            {
                Thread.Sleep(1); // The queue is full.
            }
        }
        Check("Flushing", Flush(_client, TimeoutMs));
        return count;
    }

    /// <summary>Reads the partition from offset 0 to its end, repeatedly. Returns the number of records read.</summary>
    public long Consume(long endOffset, Limit limit)
    {
        long count = 0;
        for (; limit.AllowsMore(count); count += endOffset)
        {
            Check("Starting the consumer", StartConsuming(_topic, partition: 0, offset: 0));
            Progress progress = default;
            while (progress.Records < endOffset)
            {
                if (ConsumeQueued(_topic, partition: 0, TimeoutMs, &Count, &progress) <= 0)
                {
                    throw new TimeoutException($"librdkafka received only {progress.Records} of {endOffset} records.");
                }
                Check("Consuming", progress.Error);
            }
            Check("Stopping the consumer", StopConsuming(_topic, partition: 0));
        }
        return count;
    }

    /// <summary>Queues a record that begins with a timestamp. Without a partition, its key chooses one.</summary>
    public void Send(int key, long timestamp, int partition = AnyPartition)
    {
        MemoryMarshal.Write(_value, timestamp);
        Check("Producing", ProduceOne(_topic, partition, CopyAndBlock, _value, _value.Length, &key, sizeof(int), 0));
    }

    /// <summary>Returns the next record that <see cref="Send"/> has written, or null after 100 ms.</summary>
    public (int Partition, long Timestamp)? TryReceive()
    {
        Message* message = ConsumeOne(_queue, timeoutMs: 100);
        if (message is null)
        {
            return null;
        }
        (int, long)? record = message->Error == 0 ? (message->Partition, *(long*)message->Value) : null;
        DestroyMessage(message);
        return record;
    }

    public void Dispose()
    {
        while (_startedCount > 0)
        {
            Check("Stopping the consumer", StopConsuming(_topic, --_startedCount));
        }
        if (_queue != 0)
        {
            DestroyQueue(_queue);
        }
        DestroyTopic(_topic);
        DestroyClient(_client);
    }

    [UnmanagedCallersOnly]
    private static void Count(Message* message, Progress* progress)
    {
        progress->Records++;
        if (message->Error != 0)
        {
            progress->Error = message->Error;
        }
    }

    private static void Check(string action, int error)
    {
        if (error != 0)
        {
            throw new InvalidOperationException($"{action} failed with librdkafka error {error}.");
        }
    }

    [LibraryImport(Library, EntryPoint = "rd_kafka_conf_new")]
    private static partial nint NewConfiguration();

    [LibraryImport(Library, EntryPoint = "rd_kafka_conf_set", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Configure(nint configuration, string name, string value, Span<byte> error, nint errorBytes);

    [LibraryImport(Library, EntryPoint = "rd_kafka_new")]
    private static partial nint NewClient(ClientType type, nint configuration, Span<byte> error, nint errorBytes);

    [LibraryImport(Library, EntryPoint = "rd_kafka_topic_new", StringMarshalling = StringMarshalling.Utf8)]
    private static partial nint NewTopic(nint client, string name, nint configuration);

    [LibraryImport(Library, EntryPoint = "rd_kafka_produce_batch")]
    private static partial int ProduceBatch(nint topic, int partition, int flags, Span<Message> messages, int count);

    [LibraryImport(Library, EntryPoint = "rd_kafka_flush")]
    private static partial int Flush(nint client, int timeoutMs);

    [LibraryImport(Library, EntryPoint = "rd_kafka_consume_start")]
    private static partial int StartConsuming(nint topic, int partition, long offset);

    [LibraryImport(Library, EntryPoint = "rd_kafka_consume_callback")]
    private static partial int ConsumeQueued(
        nint topic,
        int partition,
        int timeoutMs,
        delegate* unmanaged<Message*, Progress*, void> callback,
        Progress* progress
    );

    [LibraryImport(Library, EntryPoint = "rd_kafka_consume_stop")]
    private static partial int StopConsuming(nint topic, int partition);

    [LibraryImport(Library, EntryPoint = "rd_kafka_topic_destroy")]
    private static partial void DestroyTopic(nint topic);

    [LibraryImport(Library, EntryPoint = "rd_kafka_destroy")]
    private static partial void DestroyClient(nint client);

    [LibraryImport(Library, EntryPoint = "rd_kafka_produce")]
    private static partial int ProduceOne(
        nint topic,
        int partition,
        int flags,
        Span<byte> value,
        nint valueBytes,
        int* key,
        nint keyBytes,
        nint opaque
    );

    [LibraryImport(Library, EntryPoint = "rd_kafka_queue_new")]
    private static partial nint NewQueue(nint client);

    [LibraryImport(Library, EntryPoint = "rd_kafka_consume_start_queue")]
    private static partial int StartQueueing(nint topic, int partition, long offset, nint queue);

    [LibraryImport(Library, EntryPoint = "rd_kafka_consume_queue")]
    private static partial Message* ConsumeOne(nint queue, int timeoutMs);

    [LibraryImport(Library, EntryPoint = "rd_kafka_message_destroy")]
    private static partial void DestroyMessage(Message* message);

    [LibraryImport(Library, EntryPoint = "rd_kafka_queue_destroy")]
    private static partial void DestroyQueue(nint queue);

    private record struct Progress(long Records, int Error);

    /// <summary>The layout of rd_kafka_message_t.</summary>
    private readonly record struct Message(
        int Error,
        nint Topic,
        int Partition,
        nint Value,
        nint ValueBytes,
        nint Key,
        nint KeyBytes,
        long Offset,
        nint Opaque
    );
}
