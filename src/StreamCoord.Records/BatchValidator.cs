using System.Globalization;
using StreamCoord.Records.Compression;

namespace StreamCoord.Records;

/// <summary>Validates batches. Pure and thread-safe; never throws on malformed input.</summary>
public static class BatchValidator
{
    /// <summary>
    /// Validates a client's batch in the same order as Kafka and returns the first problem. Does not allocate for a valid uncompressed
    /// batch.
    /// </summary>
    /// <param name="batch">Exactly one batch.</param>
    /// <param name="rules">The topic's validation rules.</param>
    public static BatchCheckResult Check(ReadOnlySpan<byte> batch, in BatchRules rules)
    {
        if (batch.Length > rules.BatchSizeBytesMax)
        {
            return BatchCheckResult.Refused(
                BatchProblem.TooLarge,
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"The batch has {batch.Length} bytes, but the topic's max.message.bytes allows {rules.BatchSizeBytesMax}. "
                        + $"Send smaller batches or raise the limit."
                )
            );
        }
        BatchCheckResult? refusal = CheckIntegrity(batch, out BatchHeader header) ?? CheckHeader(header, rules);
        return refusal ?? CheckRecords(batch, header, rules);
    }

    /// <summary>
    /// Checks a batch that was accepted before: its structure and its CRC, not its records. For recovery and verification.
    /// </summary>
    /// <param name="bytes">Data that starts with the batch. Trailing bytes are ignored.</param>
    public static BatchProblem CheckStored(ReadOnlySpan<byte> bytes)
    {
        BatchProblem problem = ReadWhole(bytes, out BatchHeader header);
        if (problem != BatchProblem.None)
        {
            return problem;
        }
        if (Crc32C.Compute(bytes[BatchLayout.CrcCoversFrom..header.SizeBytes]) != header.Crc)
        {
            return BatchProblem.CrcMismatch;
        }
        bool countFits = header.RecordCount >= 0 && header.LastOffsetDelta >= 0 && header.RecordCount <= header.LastOffsetDelta + 1L;
        return countFits ? BatchProblem.None : BatchProblem.BadRecordCount;
    }

    /// <summary>Parses the header and checks that the batch is complete and in a supported format.</summary>
    internal static BatchProblem ReadWhole(ReadOnlySpan<byte> bytes, out BatchHeader header)
    {
        if (!BatchHeader.TryRead(bytes, out header))
        {
            return bytes.Length < BatchLayout.HeaderSizeBytes ? BatchProblem.Truncated : BatchProblem.BadLength;
        }
        if (header.Magic != BatchLayout.MagicV2)
        {
            return BatchProblem.UnsupportedMagic;
        }
        return header.SizeBytes > bytes.Length ? BatchProblem.Truncated : BatchProblem.None;
    }

    private static BatchCheckResult? CheckIntegrity(ReadOnlySpan<byte> batch, out BatchHeader header)
    {
        // Check the magic byte first: older formats store the CRC at a different position.
        BatchProblem problem = ReadWhole(batch, out header);
        if (problem != BatchProblem.None)
        {
            return BatchCheckResult.Refused(problem, problem.Describe());
        }
        if (header.SizeBytes != batch.Length)
        {
            return BatchCheckResult.Refused(
                BatchProblem.BadLength,
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"The batch's length field declares {header.SizeBytes} bytes, but {batch.Length} were sent as one batch."
                )
            );
        }
        uint crc = Crc32C.Compute(batch[BatchLayout.CrcCoversFrom..]);
        if (crc != header.Crc)
        {
            return BatchCheckResult.Refused(
                BatchProblem.CrcMismatch,
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"The batch is corrupt (stored CRC {header.Crc:x8}, computed CRC {crc:x8}). Send it again."
                )
            );
        }
        return null;
    }

    private static BatchCheckResult? CheckHeader(in BatchHeader header, in BatchRules rules)
    {
        if (header.RecordCount <= 0 || header.LastOffsetDelta != header.RecordCount - 1)
        {
            return BatchCheckResult.Refused(
                BatchProblem.BadRecordCount,
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"The batch declares {header.RecordCount} records and a last offset delta of {header.LastOffsetDelta}: "
                        + $"the delta must be one less than the count, and the count at least 1."
                )
            );
        }
        if (header.IsControl && !rules.IsFromCoordinator)
        {
            return BatchCheckResult.Refused(BatchProblem.ControlBatch, BatchProblem.ControlBatch.Describe());
        }
        if (header.HasProducer && (header.ProducerEpoch < 0 || (header.BaseSequence < 0 && !rules.IsFromCoordinator)))
        {
            return BatchCheckResult.Refused(
                BatchProblem.BadProducerFields,
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"The batch has producer id {header.ProducerId} with epoch {header.ProducerEpoch} and base sequence "
                        + $"{header.BaseSequence}: both must be 0 or greater."
                )
            );
        }
        if (header.IsTransactional && !header.HasProducer)
        {
            return BatchCheckResult.Refused(BatchProblem.BadProducerFields, "A transactional batch needs a producer id.");
        }
        if (header.HasLogAppendTime)
        {
            return BatchCheckResult.Refused(
                BatchProblem.BadTimestamp,
                "A producer may not set the timestamp type LogAppendTime. Set message.timestamp.type on the topic instead."
            );
        }
        return CheckCodec(header.Compression, rules);
    }

    private static BatchCheckResult? CheckCodec(CompressionCodec codec, in BatchRules rules)
    {
        if (codec > CompressionCodec.Zstd)
        {
            return BatchCheckResult.Refused(
                BatchProblem.UnsupportedCodec,
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"Compression codec {(int)codec} does not exist: 0 is none, 1 gzip, 2 snappy, 3 lz4, 4 zstd."
                )
            );
        }
        return codec == CompressionCodec.Zstd && !rules.AllowsZstd
            ? BatchCheckResult.Refused(BatchProblem.UnsupportedCodec, "zstd needs a newer version of the produce request.")
            : null;
    }

    private static BatchCheckResult CheckRecords(ReadOnlySpan<byte> batch, in BatchHeader header, in BatchRules rules)
    {
        ReadOnlySpan<byte> records = batch[BatchLayout.HeaderSizeBytes..];
        if (header.Compression == CompressionCodec.None)
        {
            var walk = new RecordWalk(header, rules);
            int checkedBytes = walk.Take(records);
            return walk.Finish(records.Length - checkedBytes);
        }
        using var pieces = new RecordPieces(header, rules);
        BatchProblem problem = BatchCompression.Decompress(header.Compression, records, pieces.Output);
        return problem switch
        {
            BatchProblem.None => CheckFraming(header.Compression, records, rules.DecompressedBytesMax - pieces.Output.FreeBytes)
                ?? pieces.Finish(),
            BatchProblem.DecompressedTooLarge => BatchCheckResult.Refused(
                problem,
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"The batch's records take more than {rules.DecompressedBytesMax} bytes when decompressed. "
                        + $"Send smaller batches or raise Log:DecompressedBytesMax."
                )
            ),
            _ => BatchCheckResult.Refused(problem, problem.Describe()),
        };
    }

    private static BatchCheckResult? CheckFraming(CompressionCodec codec, ReadOnlySpan<byte> compressed, int plainBytes)
    {
        string? obstacle =
            codec == CompressionCodec.Gzip && !GzipCodec.IsWhole(compressed, plainBytes)
                ? "gzip data without a proper end"
                : JavaFraming.FindObstacle(codec, compressed);
        return obstacle is null
            ? null
            : BatchCheckResult.Refused(
                BatchProblem.UnreadableByJava,
                $"{BatchProblem.UnreadableByJava.Describe()} It has {obstacle}. Change how the producer compresses."
            );
    }
}
