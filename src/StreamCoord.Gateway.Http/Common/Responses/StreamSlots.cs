using Microsoft.Extensions.Options;
using StreamCoord.Memory;

namespace StreamCoord.Gateway.Http;

/// <summary>Limits the number of open streams of all kinds and provides their shared memory budget. Thread-safe.</summary>
internal sealed class StreamSlots(IOptions<HttpGatewayOptions> options, RequestMemory memory)
{
    // The number of open streams, and how many of them are anonymous. Updated with Interlocked.
    private int _taken;
    private int _anonymous;

    /// <summary>The silo's memory for requests.</summary>
    public RequestMemory Memory => memory;

    /// <summary>Reserves a slot. Dispose the result to release it.</summary>
    /// <exception cref="RequestException">The stream limit is reached.</exception>
    public IDisposable Take()
    {
        if (Interlocked.Increment(ref _taken) > options.Value.StreamsMax)
        {
            Interlocked.Decrement(ref _taken);
            RequestException.Throw(
                GatewayErrors.Unavailable(
                    $"There are {options.Value.StreamsMax} streams open, the maximum that "
                        + $"{HttpGatewayOptions.Section}:{nameof(HttpGatewayOptions.StreamsMax)} allows. Close one or retry later."
                )
            );
        }
        return new Slot(() => Interlocked.Decrement(ref _taken));
    }

    /// <summary>Reserves a slot for a stream that needs neither a user nor a permission. Such streams get a tenth of the slots.</summary>
    /// <exception cref="RequestException">Their share or the stream limit is reached.</exception>
    public IDisposable TakeAnonymous()
    {
        IDisposable slot = Take();
        var counted = new Slot(() =>
        {
            Interlocked.Decrement(ref _anonymous);
            slot.Dispose();
        });
        int share = Math.Max(1, options.Value.StreamsMax / 10);
        if (Interlocked.Increment(ref _anonymous) > share)
        {
            counted.Dispose();
            RequestException.Throw(
                GatewayErrors.Unavailable($"The limit for anonymous live streams ({share}) is reached. Sign in or retry later.")
            );
        }
        return counted;
    }

    private sealed class Slot(Action release) : IDisposable
    {
        public void Dispose() => release();
    }
}
