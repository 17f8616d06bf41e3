using System.Buffers;
using System.Buffers.Binary;

namespace StreamCoord.Processing.Serialization;

/// <summary>
/// A serde that appends a window to the key. Partitioning ignores this suffix, so all windows of a key go to the same partition.
/// </summary>
internal interface IWindowedSerde
{
    /// <summary>The size of the window suffix, in bytes.</summary>
    int WindowBytes { get; }
}

/// <summary>A key, then the start of its window in milliseconds since 1970. Stateless.</summary>
internal sealed class TimeWindowedSerde<TKey>(ISerde<TKey> key, long sizeMs) : ISerde<Windowed<TKey>>, IWindowedSerde
{
    public int WindowBytes => sizeof(long);

    public void Write(Windowed<TKey> value, IBufferWriter<byte> target)
    {
        key.Write(value.Key, target);
        BinaryPrimitives.WriteInt64BigEndian(target.GetSpan(sizeof(long)), value.StartMs);
        target.Advance(sizeof(long));
    }

    public Windowed<TKey> Read(ReadOnlySpan<byte> bytes)
    {
        long startMs = BinaryPrimitives.ReadInt64BigEndian(bytes[^sizeof(long)..]);
        return new Windowed<TKey>(key.Read(bytes[..^sizeof(long)]), startMs, startMs + sizeMs);
    }
}

/// <summary>A key, then the end and the start of its session in milliseconds since 1970. Stateless.</summary>
internal sealed class SessionWindowedSerde<TKey>(ISerde<TKey> key) : ISerde<Windowed<TKey>>, IWindowedSerde
{
    public int WindowBytes => 2 * sizeof(long);

    public void Write(Windowed<TKey> value, IBufferWriter<byte> target)
    {
        key.Write(value.Key, target);
        Span<byte> window = target.GetSpan(2 * sizeof(long));
        BinaryPrimitives.WriteInt64BigEndian(window, value.EndMs);
        BinaryPrimitives.WriteInt64BigEndian(window[sizeof(long)..], value.StartMs);
        target.Advance(2 * sizeof(long));
    }

    public Windowed<TKey> Read(ReadOnlySpan<byte> bytes)
    {
        ReadOnlySpan<byte> window = bytes[^(2 * sizeof(long))..];
        return new Windowed<TKey>(
            key.Read(bytes[..^window.Length]),
            BinaryPrimitives.ReadInt64BigEndian(window[sizeof(long)..]),
            BinaryPrimitives.ReadInt64BigEndian(window)
        );
    }
}
