using System.Buffers;
using System.Buffers.Binary;
using System.Runtime.InteropServices;
using StreamCoord.Memory;
using StreamCoord.Records;

namespace StreamCoord.Grains.Replicas;

/// <summary>
/// A frame of a <see cref="FrameChannel"/>, into which a message is serialized. Large batches stay in their own memory, if the stream can
/// send them from there. Not thread-safe.
/// </summary>
internal sealed class OutgoingFrame : IBufferWriter<byte>, IDisposable
{
    public const int HeadBytes = 2 * sizeof(int);

    /// <summary>Copying less is cheaper than pinning it. It also keeps a frame's pieces far below the kernel's limit of 1,024.</summary>
    private const int BorrowedBytesMin = 16 * 1024;

    private readonly Stream _output;
    private readonly PooledBuffer _own = new();

    // Each with the position in _own at which it belongs.
    private List<(int Position, ArraySegment<byte> Bytes)>? _borrowed;
    private int _borrowedBytes;

    public OutgoingFrame(Stream output)
    {
        _output = output;
        _own.Write(stackalloc byte[HeadBytes]);
    }

    public void Advance(int count) => _own.Advance(count);

    public Memory<byte> GetMemory(int sizeHint = 0) => _own.GetMemory(sizeHint);

    public Span<byte> GetSpan(int sizeHint = 0) => _own.GetSpan(sizeHint);

    /// <summary>Appends bytes, which must not change until the frame is sent.</summary>
    public void Append(ReadOnlyMemory<byte> bytes)
    {
        if (
            bytes.Length >= BorrowedBytesMin
            && _output is IGatheringStream
            && MemoryMarshal.TryGetArray(bytes, out ArraySegment<byte> array)
        )
        {
            (_borrowed ??= []).Add((_own.WrittenBytes, array));
            _borrowedBytes += array.Count;
        }
        else
        {
            _own.Write(bytes.Span);
        }
    }

    /// <summary>Writes the head, after the message.</summary>
    public void End(int number)
    {
        BinaryPrimitives.WriteInt32BigEndian(_own.WrittenSpan, _own.WrittenBytes - HeadBytes + _borrowedBytes);
        BinaryPrimitives.WriteInt32BigEndian(_own.WrittenSpan[sizeof(int)..], number);
    }

    public async ValueTask SendAsync()
    {
        if (_borrowed is null)
        {
            await _output.WriteAsync(_own.WrittenMemory).ConfigureAwait(false);
        }
        else
        {
            await ((IGatheringStream)_output).WriteAsync(Interleave(_borrowed)).ConfigureAwait(false);
        }
        await _output.FlushAsync().ConfigureAwait(false);
    }

    public void Dispose() => _own.Dispose();

    private List<ArraySegment<byte>> Interleave(List<(int Position, ArraySegment<byte> Bytes)> borrowed)
    {
        MemoryMarshal.TryGetArray(_own.WrittenMemory, out ArraySegment<byte> own);
        List<ArraySegment<byte>> pieces = new((2 * borrowed.Count) + 1);
        int from = 0;
        foreach ((int position, ArraySegment<byte> bytes) in borrowed)
        {
            pieces.Add(own[from..position]);
            pieces.Add(bytes);
            from = position;
        }
        pieces.Add(own[from..]);
        return pieces;
    }
}
