using System.Buffers.Binary;
using StreamCoord.Records.Compression;

namespace StreamCoord.Records;

/// <summary>Decides for one record whether compaction keeps it.</summary>
public delegate bool RecordPredicate(in RecordView record);

/// <summary>The result of <see cref="BatchRewriter.Filter"/>.</summary>
/// <param name="Problem">Why the batch is invalid, in which case nothing was written.</param>
/// <param name="KeptCount">The number of records retained.</param>
/// <param name="DroppedCount">The number of records removed.</param>
public readonly record struct FilterResult(BatchProblem Problem, int KeptCount, int DroppedCount);

/// <summary>Rewrites batches. Pure; safe for concurrent use. Offsets, sequence numbers, keys, values and headers never change.</summary>
public static class BatchRewriter
{
    /// <summary>
    /// Recompresses a batch with another codec and appends it to <paramref name="output"/>. Writes nothing for an invalid batch. Do not
    /// pass control batches: they are never compressed.
    /// </summary>
    /// <param name="batch">One whole batch.</param>
    /// <param name="codec">The new codec.</param>
    /// <param name="level">Its level; see <see cref="BatchCompression.Compress"/>.</param>
    /// <param name="output">The buffer to append the new batch to.</param>
    /// <param name="decompressedBytesMax">The maximum decompressed size of the records.</param>
    public static BatchProblem Recompress(
        ReadOnlySpan<byte> batch,
        CompressionCodec codec,
        int? level,
        PooledBuffer output,
        int decompressedBytesMax = BatchCompression.StoredDecompressedBytesMax
    )
    {
        PooledBuffer? decompressed = null;
        try
        {
            BatchProblem problem = RecordReader.Open(batch, decompressedBytesMax, out _, out decompressed, out ReadOnlySpan<byte> records);
            if (problem == BatchProblem.None)
            {
                int start = output.WrittenBytes;
                output.Write(batch[..BatchLayout.HeaderSizeBytes]);
                BatchCompression.Compress(codec, level, records, output);
                Span<byte> written = output.WrittenSpan[start..];
                SetCodec(written, codec);
                FinishCopy(written);
            }
            return problem;
        }
        finally
        {
            decompressed?.Dispose();
        }
    }

    /// <summary>
    /// Compresses a stored batch again, with the same codec, if Kafka's Java client cannot read its frames. Returns null if it can, or if
    /// the batch cannot be decompressed here either.
    /// </summary>
    public static byte[]? TryReframe(ReadOnlySpan<byte> batch)
    {
        if (
            !BatchHeader.TryRead(batch, out BatchHeader header)
            || JavaFraming.FindObstacle(header.Compression, batch[BatchLayout.HeaderSizeBytes..]) is null
        )
        {
            return null;
        }
        using var output = new PooledBuffer();
        return Recompress(batch, header.Compression, level: null, output) == BatchProblem.None ? output.WrittenSpan.ToArray() : null;
    }

    /// <summary>
    /// Appends the compacted batch to <paramref name="output"/>: the original if all records are retained, an empty batch if none is,
    /// otherwise the retained records at their original offsets. Base offset, last offset delta, producer, base sequence and leader epoch
    /// are preserved. A non-empty result keeps its codec and gets a recomputed maximum timestamp. Writes nothing for an invalid batch.
    /// </summary>
    /// <param name="batch">One whole batch.</param>
    /// <param name="keep">Called for each record in order.</param>
    /// <param name="newDeleteHorizonMs">
    /// The delete horizon (Unix milliseconds) to set if the batch has none and retains a tombstone or marker; null to set none.
    /// </param>
    /// <param name="output">The buffer to append the new batch to.</param>
    public static FilterResult Filter(ReadOnlySpan<byte> batch, RecordPredicate keep, long? newDeleteHorizonMs, PooledBuffer output)
    {
        var kept = new List<bool>();
        FilterResult result = Judge(batch, keep, kept, out BatchHeader header, out bool needsHorizon);
        if (result.Problem != BatchProblem.None)
        {
            return result;
        }
        bool stampsHorizon = newDeleteHorizonMs is not null && needsHorizon && !header.HasDeleteHorizon;
        if (result.DroppedCount == 0 && !stampsHorizon)
        {
            output.Write(batch[..header.SizeBytes]);
        }
        else if (result.KeptCount == 0)
        {
            WriteEmpty(batch, output);
        }
        else
        {
            Rebuild(batch, kept, stampsHorizon ? newDeleteHorizonMs : null, output);
        }
        return result;
    }

    private static FilterResult Judge(
        ReadOnlySpan<byte> batch,
        RecordPredicate keep,
        List<bool> kept,
        out BatchHeader header,
        out bool needsHorizon
    )
    {
        using var reader = new RecordReader(batch);
        header = reader.Header;
        needsHorizon = false;
        int keptCount = 0;
        while (reader.MoveNext(out RecordView record))
        {
            bool keeps = keep(record);
            kept.Add(keeps);
            keptCount += keeps ? 1 : 0;
            needsHorizon |= keeps && (header.IsControl || record.Value.IsNull);
        }
        return new FilterResult(reader.Problem, keptCount, kept.Count - keptCount);
    }

    private static void Rebuild(ReadOnlySpan<byte> batch, List<bool> kept, long? newDeleteHorizonMs, PooledBuffer output)
    {
        using var reader = new RecordReader(batch);
        BatchHeader header = reader.Header;
        using var builder = new RecordBatchBuilder
        {
            BaseOffset = header.BaseOffset,
            LeaderEpoch = header.LeaderEpoch,
            ProducerId = header.ProducerId,
            ProducerEpoch = header.ProducerEpoch,
            BaseSequence = header.BaseSequence,
            IsTransactional = header.IsTransactional,
            IsControl = header.IsControl,
            DeleteHorizonMs = newDeleteHorizonMs ?? (header.HasDeleteHorizon ? header.BaseTimestampMs : null),
            Codec = header.Compression,
        };
        for (int i = 0; reader.MoveNext(out RecordView record); i++)
        {
            if (kept[i])
            {
                builder.Append(record);
            }
        }
        using Partitions.RecordData rebuilt = builder.Build();
        Span<byte> bytes = rebuilt.Bytes.Span;
        BinaryPrimitives.WriteInt32BigEndian(bytes[BatchLayout.LastOffsetDeltaAt..], header.LastOffsetDelta);
        if (header.HasLogAppendTime)
        {
            BatchPatch.StampLogAppendTime(bytes, header.MaxTimestampMs);
        }
        BatchPatch.WriteCrc(bytes);
        output.Write(bytes);
    }

    private static void WriteEmpty(ReadOnlySpan<byte> batch, PooledBuffer output)
    {
        int start = output.WrittenBytes;
        output.Write(batch[..BatchLayout.HeaderSizeBytes]);
        Span<byte> written = output.WrittenSpan[start..];
        BinaryPrimitives.WriteInt32BigEndian(written[BatchLayout.RecordCountAt..], 0);
        SetCodec(written, CompressionCodec.None);
        FinishCopy(written);
    }

    private static void SetCodec(Span<byte> batch, CompressionCodec codec)
    {
        Span<byte> attributes = batch[BatchLayout.AttributesAt..];
        int others = BinaryPrimitives.ReadInt16BigEndian(attributes) & ~BatchLayout.CompressionMask;
        BinaryPrimitives.WriteInt16BigEndian(attributes, (short)(others | (int)codec));
    }

    private static void FinishCopy(Span<byte> batch)
    {
        BinaryPrimitives.WriteInt32BigEndian(batch[BatchLayout.LengthAt..], batch.Length - BatchLayout.LengthPrefixBytes);
        BatchPatch.WriteCrc(batch);
    }
}
