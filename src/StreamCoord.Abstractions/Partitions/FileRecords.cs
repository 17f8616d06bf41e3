using System.Buffers;
using System.Net.Sockets;

namespace StreamCoord.Partitions;

/// <summary>Validated batches that stay in their segment file, from which the kernel sends them to a socket without a copy.</summary>
/// <remarks>
/// <see cref="Memory"/> represents the batches in a response. It has their length but cannot be read: the sender recovers this object with
/// <c>MemoryMarshal.TryGetMemoryManager</c>. The file stays open until this object is disposed. Not thread-safe.
/// </remarks>
/// <param name="sizeBytes">The total size of the batches.</param>
internal abstract class FileRecords(int sizeBytes) : MemoryManager<byte>
{
    /// <summary>The total size of the batches.</summary>
    public int SizeBytes => sizeBytes;

    /// <inheritdoc/>
    public sealed override Memory<byte> Memory => CreateMemory(sizeBytes);

    /// <summary>
    /// Sends as many of the bytes from <paramref name="at"/> as a non-blocking socket accepts, and returns their number. Returns 0 if it
    /// would have to wait for the socket or the disk.
    /// </summary>
    /// <exception cref="IOException">The connection is closed, or the batches were removed.</exception>
    public abstract int TrySend(SafeSocketHandle socket, int at);

    /// <summary>Fills a buffer with the bytes from <paramref name="at"/>.</summary>
    /// <exception cref="IOException">The disk failed, or the batches were removed.</exception>
    public abstract ValueTask ReadAsync(Memory<byte> buffer, int at);

    /// <inheritdoc/>
    public sealed override Span<byte> GetSpan() => throw NotInMemory();

    /// <inheritdoc/>
    public sealed override MemoryHandle Pin(int elementIndex = 0) => throw NotInMemory();

    /// <inheritdoc/>
    public sealed override void Unpin() { }

    private static NotSupportedException NotInMemory() => new("The batches are in a file. Use TrySend or ReadAsync.");
}
