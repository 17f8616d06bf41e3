using System.Buffers.Binary;
using StreamCoord.Records;

namespace StreamCoord.Log.Segments;

/// <summary>Uses a batch's CRC to find out what its damaged header has said. Pure.</summary>
internal static class DamagedHeaders
{
    /// <summary>The size that a header states, and then those that differ from it in one bit of the length.</summary>
    public static long[] GuessSizes(ReadOnlySpan<byte> header)
    {
        int stated = BinaryPrimitives.ReadInt32BigEndian(header[BatchLayout.LengthAt..]);
        return
        [
            .. Enumerable
                .Range(0, 32)
                .Select(bit => stated ^ (1 << bit))
                .Order()
                .Prepend(stated)
                .Where(length => length >= BatchLayout.LengthMin)
                .Select(length => (long)length + BatchLayout.LengthPrefixBytes),
        ];
    }

    /// <summary>
    /// Returns the header with the right length, magic and counts, if these bytes are exactly one batch whose records are intact.
    /// </summary>
    public static BatchHeader? TryMend(ReadOnlySpan<byte> bytes)
    {
        Span<byte> batch = bytes.ToArray();
        BinaryPrimitives.WriteInt32BigEndian(batch[BatchLayout.LengthAt..], batch.Length - BatchLayout.LengthPrefixBytes);
        batch[BatchLayout.MagicAt] = BatchLayout.MagicV2;
        int delta = BinaryPrimitives.ReadInt32BigEndian(batch[BatchLayout.LastOffsetDeltaAt..]);
        int count = BinaryPrimitives.ReadInt32BigEndian(batch[BatchLayout.RecordCountAt..]);
        return TryWith(batch, delta, count) ?? TryWith(batch, delta, delta + 1) ?? TryWith(batch, count - 1, count);
    }

    private static BatchHeader? TryWith(Span<byte> batch, int delta, int count)
    {
        BinaryPrimitives.WriteInt32BigEndian(batch[BatchLayout.LastOffsetDeltaAt..], delta);
        BinaryPrimitives.WriteInt32BigEndian(batch[BatchLayout.RecordCountAt..], count);
        if (BatchValidator.CheckStored(batch) != BatchProblem.None)
        {
            return null;
        }
        // A client can give the first part of a batch the CRC of the whole, but that part lacks records.
        using var reader = new RecordReader(batch);
        while (reader.MoveNext(out _)) { }
        return reader.Problem == BatchProblem.None ? reader.Header : null;
    }
}
