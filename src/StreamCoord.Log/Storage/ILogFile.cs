using System.Net.Sockets;

namespace StreamCoord.Log.Storage;

/// <summary>An open file. Supports one writer and concurrent readers. Writes are not durable until <see cref="Flush"/> returns.</summary>
public interface ILogFile : IDisposable
{
    /// <summary>The file's length in bytes.</summary>
    long LengthBytes { get; }

    /// <summary>The time of the last write, in milliseconds since 1970; null if the disk does not record it.</summary>
    long? ModifiedMs => null;

    /// <summary>True if <see cref="TryShareFlush"/> is likely to succeed after a small write. Any thread; does not block.</summary>
    bool SharesFlushes => false;

    /// <summary>Null if the system gives no control over the page cache.</summary>
    IFilePages? Pages => null;

    /// <summary>Reads up to the length of <paramref name="buffer"/>; fewer bytes only at the end of the file.</summary>
    int Read(Span<byte> buffer, long position);

    /// <summary>
    /// Fills <paramref name="buffer"/> from the page cache without blocking. Returns false if it cannot; the buffer may then be partly
    /// filled.
    /// </summary>
    bool TryReadCached(Span<byte> buffer, long position);

    /// <summary>True if <see cref="SendTo"/> is supported and the whole range is in the page cache. Does not block.</summary>
    bool CanSend(long position, int sizeBytes) => false;

    /// <summary>Sends part of a range to a non-blocking socket without a copy. Returns the bytes sent, which may be 0.</summary>
    int SendTo(SafeSocketHandle socket, long position, int sizeBytes) => 0;

    /// <summary>Asks the kernel to drop the flushed pages before a position from the page cache.</summary>
    void Evict(long endPosition) { }

    /// <summary>Writes all bytes or throws; after a throw any part of them may have been written.</summary>
    void Write(ReadOnlySpan<byte> bytes, long position);

    /// <summary>
    /// Like <see cref="Write(ReadOnlySpan{byte}, long)"/>, but bypasses the page cache where it can. That needs whole pages, in memory and
    /// in the file. It still needs a flush. No other call of this file may run meanwhile.
    /// </summary>
    void WriteUncached(ReadOnlySpan<byte> pages, long position) => Write(pages, position);

    /// <summary>Writes all buffers one after another or throws; after a throw any part of them may have been written.</summary>
    void Write(IReadOnlyList<ReadOnlyMemory<byte>> buffers, long position);

    /// <summary>Truncates or extends the file.</summary>
    void SetLength(long lengthBytes);

    /// <summary>
    /// Makes all earlier writes durable (fdatasync). If it throws, their state is unknown: the caller must truncate to the last successful
    /// flush instead of retrying.
    /// </summary>
    void Flush();

    /// <summary>
    /// Adds all earlier writes to a flush that several files share, without waiting for it. They are durable only after
    /// <see cref="Flush"/>, which must not run concurrently. Returns false if they need a flush of their own.
    /// </summary>
    bool TryShareFlush() => false;
}
