using System.Buffers;
using System.Buffers.Text;
using System.Globalization;
using StreamCoord.Records;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>
/// The next offset of each partition of a stream, used as the event id: <c>0=12,1=7</c>. With many partitions the id is compact: <c>~</c>
/// followed by base64url-encoded varints. These are the partition count, the lowest offset, and per partition (offset - lowest + 1), or 0
/// if unknown. Not thread-safe.
/// </summary>
internal sealed class StreamPosition
{
    private const int EntriesMax = 100_000;
    private const int NumberBytesMax = 20;

    /// <summary>Above this the text would be too long for the header limits of common proxies, 8 KB.</summary>
    private const int TextEntriesMax = 256;

    private const char CompactMark = '~';
    private const int VarintBytesMax = 10;

    private readonly SortedDictionary<int, long> _next = [];

    /// <summary>The next offset of a partition, or null when it is not known.</summary>
    public Offset? this[int partition] => _next.TryGetValue(partition, out long next) ? new Offset(next) : null;

    /// <summary>Sets a partition's next offset.</summary>
    public void Set(int partition, Offset next) => _next[partition] = next.Value;

    /// <summary>Adds the event id to the buffer.</summary>
    public void Write(PooledBuffer output)
    {
        if (_next.Count > TextEntriesMax)
        {
            WriteCompact(output);
            return;
        }
        bool first = true;
        foreach ((int partition, long next) in _next)
        {
            Span<byte> target = output.GetSpan((2 * NumberBytesMax) + 2);
            int at = 0;
            if (!first)
            {
                target[at++] = (byte)',';
            }
            first = false;
            Utf8Formatter.TryFormat(partition, target[at..], out int written);
            at += written;
            target[at++] = (byte)'=';
            Utf8Formatter.TryFormat(next, target[at..], out written);
            output.Advance(at + written);
        }
    }

    /// <summary>Parses an event id. Returns null if it is malformed.</summary>
    public static StreamPosition? Parse(string text)
    {
        if (text.StartsWith(CompactMark))
        {
            return ParseCompact(text.AsSpan(1));
        }
        var position = new StreamPosition();
        foreach (Range range in text.AsSpan().Split(','))
        {
            ReadOnlySpan<char> entry = text.AsSpan()[range].Trim();
            int equals = entry.IndexOf('=');
            if (
                equals < 0
                || !int.TryParse(entry[..equals], NumberStyles.None, CultureInfo.InvariantCulture, out int partition)
                || !long.TryParse(entry[(equals + 1)..], NumberStyles.None, CultureInfo.InvariantCulture, out long next)
                || position._next.Count >= EntriesMax
                || !position._next.TryAdd(partition, next)
            )
            {
                return null;
            }
        }
        return position;
    }

    private void WriteCompact(PooledBuffer output)
    {
        int partitionCount = _next.Keys.Last() + 1;
        long lowest = _next.Values.Min();
        byte[] numbers = ArrayPool<byte>.Shared.Rent(VarintBytesMax * (partitionCount + 2));
        int length = 0;
        WriteNumber(numbers, ref length, (ulong)partitionCount);
        WriteNumber(numbers, ref length, (ulong)lowest);
        for (int partition = 0; partition < partitionCount; partition++)
        {
            WriteNumber(numbers, ref length, _next.TryGetValue(partition, out long next) ? (ulong)(next - lowest) + 1 : 0);
        }
        output.Write([(byte)CompactMark]);
        output.Advance(Base64Url.EncodeToUtf8(numbers.AsSpan(0, length), output.GetSpan(Base64Url.GetEncodedLength(length))));
        ArrayPool<byte>.Shared.Return(numbers);
    }

    private static StreamPosition? ParseCompact(ReadOnlySpan<char> text)
    {
        if (!Base64Url.IsValid(text))
        {
            return null;
        }
        ReadOnlySpan<byte> numbers = Base64Url.DecodeFromChars(text);
        if (
            !TryReadNumber(ref numbers, out ulong partitionCount)
            || partitionCount > EntriesMax
            || !TryReadNumber(ref numbers, out ulong lowest)
        )
        {
            return null;
        }
        var position = new StreamPosition();
        for (int partition = 0; partition < (int)partitionCount; partition++)
        {
            if (!TryReadNumber(ref numbers, out ulong above))
            {
                return null;
            }
            if (above > 0)
            {
                ulong next = lowest + above - 1;
                if (lowest > long.MaxValue || next < lowest || next > long.MaxValue)
                {
                    return null;
                }
                position._next.Add(partition, (long)next);
            }
        }
        return numbers.IsEmpty ? position : null;
    }

    private static void WriteNumber(Span<byte> target, ref int length, ulong number)
    {
        for (; number >= 0x80; number >>= 7)
        {
            target[length++] = (byte)(number | 0x80);
        }
        target[length++] = (byte)number;
    }

    private static bool TryReadNumber(ref ReadOnlySpan<byte> source, out ulong number)
    {
        number = 0;
        for (int i = 0; i < source.Length && i < VarintBytesMax; i++)
        {
            number |= (ulong)(source[i] & 0x7f) << (7 * i);
            if (source[i] < 0x80)
            {
                source = source[(i + 1)..];
                return true;
            }
        }
        return false;
    }
}
