using System.Buffers.Binary;

namespace StreamCoord.Records;

/// <summary>The batches that a mirror adds to those of its source (ADR 0038). Pure.</summary>
public static class MirrorBatches
{
    // Version 0, and a control type far above Kafka's. Clients skip the types that they do not know.
    private static ReadOnlySpan<byte> ResetKey => [0, 0, (byte)'S', (byte)'C'];

    /// <summary>Builds a batch without records that covers offsets which the source lacks, like those that compaction leaves.</summary>
    public static byte[] Filler(Offset from, int count)
    {
        byte[] batch = new byte[BatchLayout.HeaderSizeBytes];
        BatchPatch.SetBaseOffset(batch, from);
        BinaryPrimitives.WriteInt32BigEndian(batch.AsSpan(BatchLayout.LengthAt), BatchLayout.LengthMin);
        batch[BatchLayout.MagicAt] = BatchLayout.MagicV2;
        BinaryPrimitives.WriteInt32BigEndian(batch.AsSpan(BatchLayout.LastOffsetDeltaAt), count - 1);
        // The timestamps and the producer's fields are all -1.
        batch.AsSpan(BatchLayout.BaseTimestampAt..BatchLayout.RecordCountAt).Fill(0xFF);
        BatchPatch.WriteCrc(batch);
        return batch;
    }

    /// <summary>Writes the control batch after which a log has no producer state.</summary>
    public static void WriteProducerReset(Offset offset, long timestampMs, PooledBuffer output)
    {
        using var builder = new RecordBatchBuilder { BaseOffset = offset, IsControl = true };
        // The value has the size of a transaction marker's, for clients that read it before they look at the type.
        builder.Append(timestampMs, ResetKey, new byte[6], default(ReadOnlySpan<byte>));
        builder.BuildInto(output);
    }

    /// <summary>Whether a batch was written by <see cref="WriteProducerReset"/>.</summary>
    public static bool IsProducerReset(ReadOnlySpan<byte> batch)
    {
        using var reader = new RecordReader(batch);
        return reader.Header.IsControl && reader.MoveNext(out RecordView record) && record.Key.Span.SequenceEqual(ResetKey);
    }

    /// <summary>
    /// Whether two logs have the same batch, although either may have compacted it. Returns null if no record is left to compare.
    /// </summary>
    public static bool? AreSame(ReadOnlySpan<byte> one, ReadOnlySpan<byte> other)
    {
        using var left = new RecordReader(one);
        using var right = new RecordReader(other);
        (BatchHeader first, BatchHeader second) = (left.Header, right.Header);
        if (
            first.RecordCount == 0
            || second.RecordCount == 0
            || first.LastOffset < second.BaseOffset
            || second.LastOffset < first.BaseOffset
        )
        {
            return null;
        }
        if (first.LastOffset != second.LastOffset || first.ProducerId != second.ProducerId)
        {
            return false;
        }
        bool? areSame = null;
        bool hasRight = right.MoveNext(out RecordView theirs);
        while (areSame != false && left.MoveNext(out RecordView ours))
        {
            while (hasRight && theirs.Offset < ours.Offset)
            {
                hasRight = right.MoveNext(out theirs);
            }
            if (hasRight && theirs.Offset == ours.Offset)
            {
                areSame = ours.TimestampMs == theirs.TimestampMs && ours.Body.SequenceEqual(theirs.Body);
            }
        }
        return areSame;
    }
}
