using StreamCoord.Records;

namespace StreamCoord.Conformance.Tests.Kafka.Paired.Comparing;

/// <summary>A record batch as fields that can be compared and printed.</summary>
internal sealed record StoredBatch(
    long BaseOffset,
    int Count,
    int LeaderEpoch,
    short Attributes,
    long MaxTimestamp,
    long ProducerId,
    short ProducerEpoch,
    int BaseSequence,
    string Content,
    string Bytes
)
{
    private const int HeaderBytes = 61;

    /// <summary>The whole batches in a field of records.</summary>
    public static StoredBatch[] Read(ReadOnlyMemory<byte> records, out bool endsWithPart)
    {
        List<StoredBatch> found = [];
        var batches = new BatchSequence(records.Span);
        while (batches.MoveNext(out BatchHeader header, out ReadOnlySpan<byte> batch))
        {
            found.Add(
                new(
                    header.BaseOffset.Value,
                    header.RecordCount,
                    header.LeaderEpoch.Value,
                    header.Attributes,
                    header.MaxTimestampMs,
                    header.ProducerId,
                    header.ProducerEpoch,
                    header.BaseSequence,
                    header.IsControl ? MarkerOf(batch) : Decompress(header.Compression, batch[HeaderBytes..]),
                    header.IsControl || header.Compression == CompressionCodec.None ? "" : Summarize(batch[HeaderBytes..])
                )
            );
        }
        endsWithPart = batches.ConsumedBytes < records.Length;
        return [.. found];
    }

    private static string MarkerOf(ReadOnlySpan<byte> batch)
    {
        using var reader = new RecordReader(batch);
        return reader.MoveNext(out RecordView marker) && marker.Key.Span[^1] == 1 ? "commit" : "abort";
    }

    private static string Decompress(CompressionCodec codec, ReadOnlySpan<byte> records)
    {
        using var plain = new PooledBuffer();
        BatchProblem problem = BatchCompression.Decompress(codec, records, BatchCompression.DecompressedBytesMaxDefault, plain);
        return problem == BatchProblem.None ? Summarize(plain.WrittenSpan) : $"{problem}";
    }

    private static string Summarize(ReadOnlySpan<byte> bytes)
    {
        var hash = new HashCode();
        hash.AddBytes(bytes);
        return $"{bytes.Length} bytes {(ushort)hash.ToHashCode():x4}";
    }
}
