using System.Buffers;
using System.Buffers.Binary;

namespace StreamCoord.Grains;

/// <summary>The records of a page in one array, because Orleans takes several times longer to send an object for each. Immutable.</summary>
/// <param name="Bytes">For each record: its offset, its time, the lengths of its key and value (-1 for null), and those two.</param>
/// <param name="Count">The number of records.</param>
/// <param name="Headers">The headers of the records that have some, by their index.</param>
[GenerateSerializer, Immutable, Alias("StreamCoord.PackedRecords")]
internal sealed record PackedRecords(
    [property: Id(0)] ReadOnlyMemory<byte> Bytes,
    [property: Id(1)] int Count,
    [property: Id(2)] Dictionary<int, TopicHeader[]> Headers
)
{
    private const int PrefixBytes = 24;

    public StoredRecord[] Unpack()
    {
        var records = new StoredRecord[Count];
        ReadOnlySpan<byte> rest = Bytes.Span;
        for (int i = 0; i < records.Length; i++)
        {
            ReadOnlySpan<byte> prefix = rest[..PrefixBytes];
            rest = rest[PrefixBytes..];
            records[i] = new(
                BinaryPrimitives.ReadInt64LittleEndian(prefix),
                BinaryPrimitives.ReadInt64LittleEndian(prefix[8..]),
                Take(ref rest, BinaryPrimitives.ReadInt32LittleEndian(prefix[16..])),
                Take(ref rest, BinaryPrimitives.ReadInt32LittleEndian(prefix[20..]))
            )
            {
                Headers = Headers.TryGetValue(i, out TopicHeader[]? headers) ? headers : [],
            };
        }
        return records;
    }

    private static byte[]? Take(ref ReadOnlySpan<byte> rest, int length)
    {
        byte[]? taken = length < 0 ? null : rest[..length].ToArray();
        rest = rest[Math.Max(length, 0)..];
        return taken;
    }

    /// <summary>Collects records. Not thread-safe.</summary>
    /// <param name="capacityBytes">About how much they will take.</param>
    internal sealed class Builder(int capacityBytes)
    {
        private readonly ArrayBufferWriter<byte> _bytes = new(Math.Max(capacityBytes, 1));
        private readonly Dictionary<int, TopicHeader[]> _headers = [];

        public int Count { get; private set; }

        public void Add(long offset, long timestampMs, ReadOnlyMemory<byte>? key, ReadOnlyMemory<byte>? value, TopicHeader[] headers)
        {
            Span<byte> prefix = _bytes.GetSpan(PrefixBytes);
            BinaryPrimitives.WriteInt64LittleEndian(prefix, offset);
            BinaryPrimitives.WriteInt64LittleEndian(prefix[8..], timestampMs);
            BinaryPrimitives.WriteInt32LittleEndian(prefix[16..], key?.Length ?? -1);
            BinaryPrimitives.WriteInt32LittleEndian(prefix[20..], value?.Length ?? -1);
            _bytes.Advance(PrefixBytes);
            _bytes.Write(key.GetValueOrDefault().Span);
            _bytes.Write(value.GetValueOrDefault().Span);
            if (headers.Length > 0)
            {
                _headers[Count] = headers;
            }
            Count++;
        }

        public PackedRecords Build() => new(_bytes.WrittenMemory, Count, _headers);
    }
}
