using System.Collections;
using StreamCoord.Records;

namespace StreamCoord.Log.Keys;

/// <summary>
/// A set of offsets in bounded memory. It may also contain offsets that were not added, which only leaves useless entries in a run. Not
/// thread-safe.
/// </summary>
/// <param name="countMax">An upper bound of the number of offsets. The set takes one byte for each, and at most 64 MiB.</param>
internal sealed class OffsetSketch(long countMax)
{
    private readonly BitArray _bits = new((int)Math.Clamp(8 * countMax, 1, 8 * 64 * 1024 * 1024));

    /// <summary>Adds the offsets of the records in some batches.</summary>
    public void Add(ReadOnlySpan<byte> batches)
    {
        for (var sequence = new BatchSequence(batches); sequence.MoveNext(out _, out ReadOnlySpan<byte> batch); )
        {
            using var records = new RecordReader(batch);
            while (records.MoveNext(out RecordView record))
            {
                _bits[(int)(record.Offset.Value % _bits.Length)] = true;
            }
        }
    }

    public bool MayContain(long offset) => _bits[(int)(offset % _bits.Length)];
}
