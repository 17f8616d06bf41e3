using System.Buffers;
using StreamCoord.Processing.Stores;

namespace StreamCoord.Processing.Serialization;

/// <summary>A time-windowed key in changelog format; see <see cref="WindowKey"/>. Stateless.</summary>
internal sealed class WindowStoreSerde<TKey>(ISerde<TKey> key, long sizeMs) : ISerde<Windowed<TKey>>, IWindowedSerde
{
    public int WindowBytes => WindowKey.SuffixBytes;

    public void Write(Windowed<TKey> value, IBufferWriter<byte> target)
    {
        key.Write(value.Key, target);
        WindowKey.WriteSuffix(target.GetSpan(WindowKey.SuffixBytes), value.StartMs);
        target.Advance(WindowKey.SuffixBytes);
    }

    public Windowed<TKey> Read(ReadOnlySpan<byte> bytes)
    {
        long startMs = WindowKey.StartMs(bytes);
        return new Windowed<TKey>(key.Read(bytes[..^WindowKey.SuffixBytes]), startMs, startMs + sizeMs);
    }
}
