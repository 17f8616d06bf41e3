using Microsoft.Extensions.Options;

namespace StreamCoord.Gateway.Http.V2;

/// <summary>Limits the total memory of the consumer responses being built. Thread-safe.</summary>
internal sealed class MemoryBudget(IOptions<HttpGatewayOptions> options)
{
    // The total of all reservations. Updated with Interlocked.
    private long _takenBytes;

    /// <summary>Reserves memory. Dispose the result to release it.</summary>
    /// <exception cref="RequestException">The budget is exhausted.</exception>
    public IDisposable Take(long sizeBytes)
    {
        if (Interlocked.Add(ref _takenBytes, sizeBytes) > options.Value.ConsumerMemoryBytesMax)
        {
            Interlocked.Add(ref _takenBytes, -sizeBytes);
            RequestException.Throw(
                GatewayErrors.Unavailable(
                    $"Consumer reads are using all the memory that "
                        + $"{HttpGatewayOptions.Section}:{nameof(HttpGatewayOptions.ConsumerMemoryBytesMax)} allows. "
                        + $"Lower max_bytes or retry later."
                )
            );
        }
        return new Share(this, sizeBytes);
    }

    private sealed class Share(MemoryBudget budget, long sizeBytes) : IDisposable
    {
        public void Dispose() => Interlocked.Add(ref budget._takenBytes, -sizeBytes);
    }
}
