using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using StreamCoord.Records;

namespace StreamCoord.Log.Keys;

/// <summary>
/// The index entries of the newest records, from <see cref="From"/> up to <see cref="To"/>, in a hash table. Not thread-safe. Once no more
/// is added, any number of threads may read it.
/// </summary>
internal sealed class KeyTable(Offset from)
{
    private const int CapacityMin = 64;

    // The entries in offset order. Each links to the previous one of its bucket.
    private Slot[] _slots = new Slot[CapacityMin];

    // One more than the position of each bucket's newest entry, or 0. The hash's highest bits select the bucket, so buckets are sorted.
    private int[] _buckets = new int[CapacityMin];

    // The offset to which the entries are relative.
    private long _base;

    public Offset From { get; private set; } = from;

    public Offset To { get; set; } = from;

    public int Count { get; private set; }

    /// <summary>The size of the batches that were added, which a restart would have to read again.</summary>
    public long LogBytes { get; private set; }

    public long MemoryBytes => (long)_slots.Length * (Unsafe.SizeOf<Slot>() + sizeof(int));

    private int Shift => 64 - BitOperations.Log2((uint)_buckets.Length);

    /// <summary>False if the batch follows a gap in the offsets that is too wide for one table.</summary>
    public bool Fits(in BatchHeader header) => Count == 0 || header.LastOffset.Value - _base <= uint.MaxValue;

    /// <summary>Adds the keys of a batch's records from <see cref="To"/> on.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)] // Few calls with long loops: tiering would optimize it late.
    public void Add(in BatchHeader header, ReadOnlySpan<byte> batch, LogOptions options)
    {
        _base = Count == 0 ? header.BaseOffset.Value : _base;
        if (!header.IsControl)
        {
            using var records = new RecordReader(batch);
            while (records.MoveNext(out RecordView record))
            {
                if (record.Key is { IsNull: false } key && record.Offset >= To)
                {
                    Add(KeyEntry.HashOf(key.Span, options), (uint)(record.Offset.Value - _base));
                }
            }
        }
        To = Offset.Max(To, header.NextOffset);
        LogBytes += header.SizeBytes;
    }

    /// <summary>Lists the offsets of a hash in the span's order. Returns false if it stopped after <paramref name="wanted"/>.</summary>
    public bool Find(ulong hash, OffsetSpan span, int wanted, List<long> found)
    {
        for (int at = _buckets[hash >> Shift]; at > 0 && _base + _slots[at - 1].Delta >= span.From; at = _slots[at - 1].Previous)
        {
            long offset = _base + _slots[at - 1].Delta;
            if (_slots[at - 1].Hash == hash && offset < span.To)
            {
                found.Add(offset);
                if (span.IsNewestFirst && found.Count == wanted)
                {
                    return false;
                }
            }
        }
        if (!span.IsNewestFirst)
        {
            found.Reverse();
        }
        return true;
    }

    /// <summary>Writes the entries in sorted order.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public void WriteTo(KeyRunWriter writer)
    {
        List<KeyEntry> bucket = [];
        foreach (int newest in _buckets)
        {
            bucket.Clear();
            for (int at = newest; at > 0; at = _slots[at - 1].Previous)
            {
                bucket.Add(new KeyEntry(_slots[at - 1].Hash, _base + _slots[at - 1].Delta));
            }
            Span<KeyEntry> entries = CollectionsMarshal.AsSpan(bucket);
            if (entries.Length > 1)
            {
                entries.Sort();
            }
            foreach (KeyEntry entry in entries)
            {
                writer.Add(entry);
            }
        }
    }

    /// <summary>Empties the table, and keeps its memory.</summary>
    public KeyTable Reuse(Offset start)
    {
        Array.Clear(_buckets);
        (From, To, Count, LogBytes) = (start, start, 0, 0);
        return this;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private void Add(ulong hash, uint delta)
    {
        if (Count == _slots.Length)
        {
            Grow();
        }
        ref int newest = ref _buckets[hash >> Shift];
        _slots[Count] = new Slot(hash, delta, newest);
        newest = ++Count;
    }

    private void Grow()
    {
        Slot[] full = _slots;
        (_slots, _buckets, Count) = (new Slot[2 * full.Length], new int[2 * full.Length], 0);
        foreach (Slot slot in full)
        {
            Add(slot.Hash, slot.Delta);
        }
    }

    private readonly record struct Slot(ulong Hash, uint Delta, int Previous);
}
