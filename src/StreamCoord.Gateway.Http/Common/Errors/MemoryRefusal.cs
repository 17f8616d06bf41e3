using System.IO.Pipelines;
using StreamCoord.Memory;

namespace StreamCoord.Gateway.Http;

/// <summary>Rejects requests when memory is exhausted, and aborts stalled responses that hold memory.</summary>
internal static class MemoryRefusal
{
    /// <summary>Reserves memory for a request.</summary>
    /// <exception cref="RequestException">The wait for memory timed out: 503.</exception>
    public static async ValueTask TakeOrRefuseAsync(this RequestMemory memory, long neededBytes, CancellationToken stop)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(stop);
        limit.CancelAfter(memory.Patience);
        try
        {
            await memory.TakeAsync(neededBytes, limit.Token);
        }
        catch (OperationCanceledException) when (!stop.IsCancellationRequested)
        {
            RequestException.Throw(
                GatewayErrors.Unavailable(
                    "The silo has no memory for another large request. Retry later or send fewer concurrent requests."
                )
            );
        }
    }

    /// <summary>Flushes a response that holds reserved memory.</summary>
    /// <exception cref="IOException">The client stopped reading while other requests wait for memory.</exception>
    public static async ValueTask SendAsync(this RequestMemory memory, PipeWriter output, TimeProvider time, CancellationToken stop)
    {
        ValueTask<FlushResult> sending = output.FlushAsync(stop);
        if (sending.IsCompleted)
        {
            await sending;
            return;
        }
        Task<FlushResult> pending = sending.AsTask();
        if (!await memory.AwaitClientAsync(pending, time))
        {
            throw new IOException(
                $"The client read nothing for {memory.Patience.TotalSeconds:N0} s while other requests were waiting for the memory held by "
                    + $"its response."
            );
        }
        await pending;
    }
}
