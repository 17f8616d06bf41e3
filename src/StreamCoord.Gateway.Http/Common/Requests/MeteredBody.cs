using StreamCoord.Memory;

namespace StreamCoord.Gateway.Http;

/// <summary>
/// A request body of unknown length that reserves request memory as it grows. It releases its reservation before waiting for a larger one,
/// so that bodies cannot deadlock each other. One reader at a time.
/// </summary>
internal sealed class MeteredBody(Stream inner, RequestMemory memory, int forms) : Stream
{
    /// <summary>The growth factor of the reservation.</summary>
    private const int Growth = 4;

    private long _readBytes;
    private long _allowedBytes = RequestMemory.UncountedBytes;
    private long _takenBytes;

    /// <inheritdoc/>
    public override bool CanRead => true;

    /// <inheritdoc/>
    public override bool CanSeek => false;

    /// <inheritdoc/>
    public override bool CanWrite => false;

    /// <inheritdoc/>
    public override long Length => throw new NotSupportedException();

    /// <inheritdoc/>
    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    /// <summary>Releases the memory. Call when the request ends.</summary>
    public void Release() => memory.Return(Interlocked.Exchange(ref _takenBytes, 0));

    /// <inheritdoc/>
    /// <exception cref="RequestException">The wait for memory timed out: 503.</exception>
    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        int count = await inner.ReadAsync(buffer, cancellationToken);
        _readBytes += count;
        if (_readBytes > _allowedBytes)
        {
            _allowedBytes = Growth * _readBytes;
            Release();
            await memory.TakeOrRefuseAsync(forms * _allowedBytes, cancellationToken);
            _takenBytes = forms * _allowedBytes;
        }
        return count;
    }

    /// <inheritdoc/>
    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    /// <inheritdoc/>
    public override int Read(byte[] buffer, int offset, int count) =>
        throw new NotSupportedException("Synchronous reads are not supported. Use ReadAsync.");

    /// <inheritdoc/>
    public override void Flush() => throw new NotSupportedException();

    /// <inheritdoc/>
    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    /// <inheritdoc/>
    public override void SetLength(long value) => throw new NotSupportedException();

    /// <inheritdoc/>
    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();
}
