using System.Buffers;
using StreamCoord.Records;
using StreamCoord.Schemas.Formats;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>Bounds decoded JSON, which can be far larger than its record.</summary>
internal sealed class DecodedBuffer : IBufferWriter<byte>, IDisposable
{
    public const int BytesMax = 16 * 1024 * 1024;

    private readonly PooledBuffer _bytes = new();

    public ReadOnlyMemory<byte> Written => _bytes.WrittenMemory;

    public void Advance(int count) => _bytes.Advance(count);

    public Memory<byte> GetMemory(int sizeHint = 0) =>
        sizeHint <= BytesMax - _bytes.WrittenBytes
            ? _bytes.GetMemory(sizeHint)
            : throw new SchemaException($"Decoding needs more than {BytesMax} bytes.");

    public Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;

    public void Clear() => _bytes.Truncate(0);

    public void Dispose() => _bytes.Dispose();
}
