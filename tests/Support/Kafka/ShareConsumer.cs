using System.Runtime.InteropServices;
using System.Text;
using StreamCoord.Shares;

namespace StreamCoord.TestSupport.Kafka;

/// <summary>
/// librdkafka's share consumer, which Confluent.Kafka does not wrap. The test project must reference that package. Not thread-safe.
/// </summary>
public sealed partial class ShareConsumer : IDisposable
{
    private const string Library = "centos8-librdkafka.so";

    // Positions in rd_kafka_message_t.
    private const int ValueAt = 24;
    private const int ValueSizeAt = 32;

    private readonly nint _consumer;

    public ShareConsumer(string servers, string group, string topic)
    {
        byte[] error = new byte[512];
        nint configuration = NewConfiguration();
        foreach (
            (string name, string value) in new[]
            {
                ("bootstrap.servers", servers),
                ("group.id", group),
                ("share.acknowledgement.mode", "explicit"),
                ("log_level", "2"),
            }
        )
        {
            Check(Configure(configuration, name, value, error, error.Length));
        }
        _consumer = New(configuration, error, error.Length) is not 0 and var made
            ? made
            : throw new InvalidOperationException(Encoding.UTF8.GetString(error));
        nint topics = NewList(1);
        Add(topics, topic, -1);
        Check(Subscribe(_consumer, topics));
        DestroyList(topics);
    }

    /// <summary>Answers records by their value and delivery count on its own thread, until it is stopped.</summary>
    public Task RunAsync(Func<string, int, AcknowledgeType> handle, CancellationToken stop) =>
        Task.Factory.StartNew(
            () =>
            {
                while (!stop.IsCancellationRequested)
                {
                    PollOnce(handle);
                }
            },
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default
        );

    public void Dispose()
    {
        Close(_consumer);
        Destroy(_consumer);
    }

    private void PollOnce(Func<string, int, AcknowledgeType> handle)
    {
        nint messages = 0;
        if (Poll(_consumer, 100, ref messages) is not 0 and var error)
        {
            throw new InvalidOperationException(Marshal.PtrToStringUTF8(Describe(error)));
        }
        if (messages == 0)
        {
            return;
        }
        for (nint i = 0; i < Count(messages); i++)
        {
            nint message = Get(messages, i);
            Check(Marshal.ReadInt32(message));
            string value = Marshal.PtrToStringUTF8(Marshal.ReadIntPtr(message, ValueAt), Marshal.ReadInt32(message, ValueSizeAt));
            Check(Acknowledge(_consumer, message, (int)handle(value, Deliveries(message))));
        }
        DestroyMessages(messages);
    }

    private static void Check(int code)
    {
        if (code != 0)
        {
            throw new InvalidOperationException($"librdkafka failed with error {code}.");
        }
    }

    [LibraryImport(Library, EntryPoint = "rd_kafka_conf_new")]
    private static partial nint NewConfiguration();

    [LibraryImport(Library, EntryPoint = "rd_kafka_conf_set", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Configure(nint configuration, string name, string value, byte[] error, nint size);

    [LibraryImport(Library, EntryPoint = "rd_kafka_share_consumer_new")]
    private static partial nint New(nint configuration, byte[] error, nint size);

    [LibraryImport(Library, EntryPoint = "rd_kafka_topic_partition_list_new")]
    private static partial nint NewList(int size);

    [LibraryImport(Library, EntryPoint = "rd_kafka_topic_partition_list_add", StringMarshalling = StringMarshalling.Utf8)]
    private static partial nint Add(nint list, string topic, int partition);

    [LibraryImport(Library, EntryPoint = "rd_kafka_topic_partition_list_destroy")]
    private static partial void DestroyList(nint list);

    [LibraryImport(Library, EntryPoint = "rd_kafka_share_subscribe")]
    private static partial int Subscribe(nint consumer, nint list);

    [LibraryImport(Library, EntryPoint = "rd_kafka_share_poll")]
    private static partial nint Poll(nint consumer, int timeoutMs, ref nint messages);

    [LibraryImport(Library, EntryPoint = "rd_kafka_messages_count")]
    private static partial nint Count(nint messages);

    [LibraryImport(Library, EntryPoint = "rd_kafka_messages_get")]
    private static partial nint Get(nint messages, nint index);

    [LibraryImport(Library, EntryPoint = "rd_kafka_messages_destroy")]
    private static partial void DestroyMessages(nint messages);

    [LibraryImport(Library, EntryPoint = "rd_kafka_message_delivery_count")]
    private static partial short Deliveries(nint message);

    [LibraryImport(Library, EntryPoint = "rd_kafka_share_acknowledge_type")]
    private static partial int Acknowledge(nint consumer, nint message, int type);

    [LibraryImport(Library, EntryPoint = "rd_kafka_share_consumer_close")]
    private static partial nint Close(nint consumer);

    [LibraryImport(Library, EntryPoint = "rd_kafka_share_destroy")]
    private static partial nint Destroy(nint consumer);

    [LibraryImport(Library, EntryPoint = "rd_kafka_error_string")]
    private static partial nint Describe(nint error);
}
