using StreamCoord.Partitions;
using StreamCoord.Records;

namespace StreamCoord.Client;

/// <summary>Options for a <see cref="Producer"/>. Do not change them after the producer is created.</summary>
public sealed class ProducerOptions
{
    /// <summary>
    /// Enables transactions; null disables them. The producer fences any earlier producer with the same id. Requires
    /// <see cref="IsIdempotent"/>.
    /// </summary>
    public string? TransactionalId { get; set; }

    /// <summary>
    /// How long a transaction may stay open before the cluster aborts it, in milliseconds; at most the cluster's
    /// <c>Transactions:TimeoutMsMax</c>. Default 60 s, as in Kafka.
    /// </summary>
    public int TransactionTimeoutMs { get; set; } = 60_000;

    /// <summary>
    /// Whether batches carry sequence numbers, so that retries cannot duplicate or reorder them. Default true. If false, batches are never
    /// retried, because the first attempt may have been written.
    /// </summary>
    public bool IsIdempotent { get; set; } = true;

    /// <summary>The required acknowledgements. Default <see cref="RequiredAcks.All"/>, which an idempotent producer requires.</summary>
    public RequiredAcks Acks { get; set; } = RequiredAcks.All;

    /// <summary>
    /// How long a batch that is not full waits for more records, in milliseconds, 0 to 600,000. Default 5, as in Kafka since 4.0. Even with
    /// 0, records are batched while the partition's previous batch is in flight.
    /// </summary>
    public int LingerMs { get; set; } = 5;

    /// <summary>
    /// The uncompressed batch size limit, from 1,024 bytes to 16 MiB, capped by the topic's <c>max.message.bytes</c>. Default 256 KiB.
    /// Kafka uses 16 KiB with five batches in flight; this producer has one in flight per partition, because grain calls can be reordered.
    /// </summary>
    public int BatchBytes { get; set; } = 256 * 1024;

    /// <summary>
    /// The memory limit for undelivered records, in bytes. Sends wait when it is reached. Must be at least twice <see cref="BatchBytes"/>
    /// and more than <see cref="RecordBytesMax"/>. Default 32 MiB, as in Kafka.
    /// </summary>
    public long BufferBytes { get; set; } = 32 * 1024 * 1024;

    /// <summary>
    /// The maximum record size including key, value and headers, from 1 byte to 64 MiB. Default 1 MiB, like Kafka's
    /// <c>max.request.size</c>, because larger records delay subsequent calls.
    /// </summary>
    public int RecordBytesMax { get; set; } = 1024 * 1024;

    /// <summary>The compression codec. Default none.</summary>
    public CompressionCodec Compression { get; set; } = CompressionCodec.None;

    /// <summary>The compression level; see <see cref="BatchCompression.Compress"/>. Null for the codec's default.</summary>
    public int? CompressionLevel { get; set; }

    /// <summary>
    /// The time allowed for delivering a record, measured from its call, in milliseconds, at least 1. Default 120 s, as in Kafka.
    /// </summary>
    public int DeliveryTimeoutMs { get; set; } = 120_000;

    /// <summary>
    /// Selects the partition for records that do not specify one. Default <see cref="KeyPartitioners.Murmur2"/>, as in Kafka's Java client.
    /// </summary>
    public IKeyPartitioner Partitioner { get; set; } = KeyPartitioners.Murmur2;

    /// <summary>
    /// Whether a topic that does not exist is created with the cluster's defaults, where the cluster's <c>Topics:AutoCreate</c> allows it.
    /// Default true.
    /// </summary>
    public bool CreatesTopics { get; set; } = true;

    /// <summary>
    /// Called for every failed batch with the partition, record count and error, as an alternative to awaiting each <see cref="Delivery"/>.
    /// If conditions fail only some records of a batch, it is called for those. Runs on a thread pool thread and must return quickly.
    /// Exceptions are logged and ignored.
    /// </summary>
    public Action<TopicPartition, int, DeliveryFailedException>? DeliveryFailed { get; set; }

    /// <summary>Returns an error message if the options are invalid, otherwise null.</summary>
    internal string? Check() =>
        TransactionalId is { Length: 0 } ? $"{nameof(TransactionalId)} is empty. Leave it null, or give the producer a unique id."
        : TransactionalId is not null && !IsIdempotent
            ? $"{nameof(TransactionalId)} needs {nameof(IsIdempotent)}, because transactions rely on sequence numbers. Set it to true."
        : IsIdempotent && Acks != RequiredAcks.All
            ? $"{nameof(Acks)} is {Acks}, but {nameof(IsIdempotent)} needs {RequiredAcks.All}. Change one of them."
        : !Enum.IsDefined(Acks) ? $"{nameof(Acks)} is {(short)Acks}. It must be All, Leader or None."
        : !Enum.IsDefined(Compression) ? $"{nameof(Compression)} is {(byte)Compression}, which is not a codec."
        : Partitioner is null ? $"{nameof(Partitioner)} is null. Use one of {nameof(KeyPartitioners)}."
        : CheckRange(nameof(TransactionTimeoutMs), TransactionTimeoutMs, 1, int.MaxValue)
            ?? CheckRange(nameof(LingerMs), LingerMs, 0, 600_000)
            ?? CheckRange(nameof(BatchBytes), BatchBytes, 1_024, 16 * 1024 * 1024)
            ?? CheckRange(nameof(RecordBytesMax), RecordBytesMax, 1, 64 * 1024 * 1024)
            ?? CheckRange(
                nameof(BufferBytes),
                BufferBytes,
                Math.Max(2L * BatchBytes, RecordBytesMax + (long)BatchLayout.HeaderSizeBytes),
                long.MaxValue
            )
            ?? CheckRange(nameof(DeliveryTimeoutMs), DeliveryTimeoutMs, 1, int.MaxValue)
            ?? (
                CompressionLevel is { } level && !IsLevel(level)
                    ? $"{nameof(CompressionLevel)} is {level}, which {Compression} does not support: "
                        + $"gzip has 1 to 9, lz4 1 to 17, zstd -131072 to 22."
                    : null
            );

    private bool IsLevel(int level) =>
        Compression switch
        {
            CompressionCodec.Gzip => level is >= 1 and <= 9,
            CompressionCodec.Lz4 => level is >= 1 and <= 17,
            CompressionCodec.Zstd => level is >= -131_072 and <= 22,
            _ => false,
        };

    private static string? CheckRange(string name, long value, long min, long max) =>
        value >= min && value <= max ? null : $"{name} is {value}. It must be from {min} to {max}.";
}
