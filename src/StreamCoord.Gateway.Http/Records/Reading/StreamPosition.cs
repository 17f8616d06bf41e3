using System.Buffers;
using System.Buffers.Text;
using System.Globalization;
using StreamCoord.Records;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>
/// The next offset of each partition of a stream, used as the event id: <c>0=12,1=7</c>. With many partitions the id is compact: <c>~</c>
/// followed by base64url-encoded varints. These are the partition count, the lowest offset, and per partition (offset - lowest + 1), or 0
/// if unknown. If partitions have lost history, a semicolon and their <see cref="ReadHistory"/> numbers follow, in the same form. Not
/// thread-safe.
/// </summary>
internal sealed class StreamPosition
{
    private const int EntriesMax = 100_000;
    private const int NumberBytesMax = 20;

    /// <summary>Above this the text would be too long for the header limits of common proxies, 8 KB.</summary>
    private const int TextEntriesMax = 256;

    private const char CompactMark = '~';
    private const char HistoryMark = ';';
    private const int VarintBytesMax = 10;

    private SortedDictionary<int, long> _next = [];

    // Only the numbers above 0.
    private SortedDictionary<int, long> _histories = [];

    /// <summary>The next offset of a partition, or null when it is not known.</summary>
    public Offset? this[int partition] => _next.TryGetValue(partition, out long next) ? new Offset(next) : null;

    /// <summary>Sets a partition's next offset.</summary>
    public void Set(int partition, Offset next) => _next[partition] = next.Value;

    /// <summary>The history that a partition's offset belongs to.</summary>
    public ReadHistory FindHistory(int partition) => new((int)_histories.GetValueOrDefault(partition));

    /// <summary>Sets the history that a partition's offset belongs to.</summary>
    public void Set(int partition, ReadHistory history)
    {
        if (history.Number > 0)
        {
            _histories[partition] = history.Number;
        }
        else
        {
            _histories.Remove(partition);
        }
    }

    /// <summary>Adds the event id to the buffer.</summary>
    public void Write(PooledBuffer output)
    {
        Write(output, _next);
        if (_histories.Count > 0)
        {
            output.Write([(byte)HistoryMark]);
            Write(output, _histories);
        }
    }

    /// <summary>Parses an event id. Returns null if it is malformed.</summary>
    public static StreamPosition? Parse(string text)
    {
        string[] parts = text.Split(HistoryMark, 2);
        return
            ParseEntries(parts[0]) is { } next
            && (parts is [_, var suffix] ? ParseEntries(suffix) : []) is { } histories
            && histories.Values.All(number => number <= ReadHistory.NumberMax)
            ? new StreamPosition { _next = next, _histories = histories }
            : null;
    }

    private static void Write(PooledBuffer output, SortedDictionary<int, long> entries)
    {
        if (entries.Count > TextEntriesMax)
        {
            WriteCompact(output, entries);
            return;
        }
        bool first = true;
        foreach ((int partition, long next) in entries)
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

    private static SortedDictionary<int, long>? ParseEntries(string text)
    {
        if (text.StartsWith(CompactMark))
        {
            return ParseCompact(text.AsSpan(1));
        }
        SortedDictionary<int, long> entries = [];
        foreach (Range range in text.AsSpan().Split(','))
        {
            ReadOnlySpan<char> entry = text.AsSpan()[range].Trim();
            int equals = entry.IndexOf('=');
            if (
                equals < 0
                || !int.TryParse(entry[..equals], NumberStyles.None, CultureInfo.InvariantCulture, out int partition)
                || !long.TryParse(entry[(equals + 1)..], NumberStyles.None, CultureInfo.InvariantCulture, out long next)
                || entries.Count >= EntriesMax
                || !entries.TryAdd(partition, next)
            )
            {
                return null;
            }
        }
        return entries;
    }

    private static void WriteCompact(PooledBuffer output, SortedDictionary<int, long> entries)
    {
        int partitionCount = entries.Keys.Last() + 1;
        long lowest = entries.Values.Min();
        byte[] numbers = ArrayPool<byte>.Shared.Rent(VarintBytesMax * (partitionCount + 2));
        int length = 0;
        WriteNumber(numbers, ref length, (ulong)partitionCount);
        WriteNumber(numbers, ref length, (ulong)lowest);
        for (int partition = 0; partition < partitionCount; partition++)
        {
            WriteNumber(numbers, ref length, entries.TryGetValue(partition, out long next) ? (ulong)(next - lowest) + 1 : 0);
        }
        output.Write([(byte)CompactMark]);
        output.Advance(Base64Url.EncodeToUtf8(numbers.AsSpan(0, length), output.GetSpan(Base64Url.GetEncodedLength(length))));
        ArrayPool<byte>.Shared.Return(numbers);
    }

    private static SortedDictionary<int, long>? ParseCompact(ReadOnlySpan<char> text)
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
        SortedDictionary<int, long> entries = [];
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
                entries.Add(partition, (long)next);
            }
        }
        return numbers.IsEmpty ? entries : null;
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
