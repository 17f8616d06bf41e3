using Microsoft.Extensions.Options;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>Limits the bytes per second that all searches, exports and copies of a silo read. Thread-safe.</summary>
internal sealed class ScanLimit(IOptions<HttpGatewayOptions> options, TimeProvider time)
{
    private static readonly TimeSpan Burst = TimeSpan.FromMilliseconds(100);

    private readonly long _createdAt = time.GetTimestamp();
    private readonly Lock _lock = new();

    // When the bytes read so far are within the limit, measured from _createdAt. Guarded by _lock.
    private TimeSpan _freeAt;

    /// <summary>Counts bytes that were read, and returns how long the reader must pause.</summary>
    public TimeSpan Count(long sizeBytes)
    {
        lock (_lock)
        {
            TimeSpan now = time.GetElapsedTime(_createdAt);
            _freeAt = (_freeAt > now ? _freeAt : now) + TimeSpan.FromSeconds((double)sizeBytes / options.Value.SearchBytesPerSecond);
            return _freeAt > now + Burst ? _freeAt - now - Burst : TimeSpan.Zero;
        }
    }

    public Task PassAsync(long sizeBytes, CancellationToken stop) => Task.Delay(Count(sizeBytes), time, stop);
}
