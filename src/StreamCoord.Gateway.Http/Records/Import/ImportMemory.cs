using System.IO.Pipelines;
using StreamCoord.Memory;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>
/// The request memory reserved by one import. A small import reserves none. A larger one reserves its maximum in one step, so that imports
/// cannot deadlock each other.
/// </summary>
internal sealed class ImportMemory(RequestMemory memory, ImportTarget target, TimeProvider time) : IDisposable
{
    /// <summary>The batch being built plus those in flight.</summary>
    private const int BatchCountMax = 1 + ImportBatches.InFlightMax;

    private long _readBytes;
    private long _takenBytes;

    /// <summary>Reserves the memory if needed. Call before processing each chunk of the body.</summary>
    /// <exception cref="RequestException">The wait for memory timed out.</exception>
    public async ValueTask EnsureAsync(long partBytes, CancellationToken stop)
    {
        _readBytes += partBytes;
        if (_takenBytes > 0 || _readBytes <= RequestMemory.UncountedBytes)
        {
            return;
        }
        long neededBytes = target.LineBytesMax + ((long)BatchCountMax * target.BatchBytesTarget);
        await memory.TakeOrRefuseAsync(neededBytes, stop);
        _takenBytes = neededBytes;
    }

    /// <summary>Reads the next chunk. Aborts a stalled body if other requests are waiting for its memory.</summary>
    /// <exception cref="RequestException">The body stalled: 408.</exception>
    public async ValueTask<ReadResult> ReadAsync(PipeReader input, CancellationToken stop)
    {
        ValueTask<ReadResult> reading = input.ReadAsync(stop);
        if (_takenBytes == 0 || reading.IsCompleted)
        {
            return await reading;
        }
        Task<ReadResult> pending = reading.AsTask();
        if (!await memory.AwaitClientAsync(pending, time))
        {
            input.CancelPendingRead();
            input.AdvanceTo((await pending).Buffer.End);
            RequestException.Throw(
                GatewayErrors.OfStatus(
                    StatusCodes.Status408RequestTimeout,
                    $"No data was received for {memory.Patience.TotalSeconds:N0} s while other requests were waiting for memory. "
                        + $"Retry the import."
                )
            );
        }
        return await pending;
    }

    /// <inheritdoc/>
    public void Dispose() => memory.Return(_takenBytes);
}
