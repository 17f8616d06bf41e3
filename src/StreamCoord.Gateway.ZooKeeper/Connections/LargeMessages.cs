using System.Buffers;
using System.IO.Pipelines;
using StreamCoord.Memory;
using StreamCoord.Protocol.ZooKeeper;

namespace StreamCoord.Gateway.ZooKeeper.Connections;

/// <summary>
/// Reserves the silo's request memory for the large requests and replies of all connections. Limits how many large replies are encoded at
/// once, so that small ones do not wait for a thread. Thread-safe.
/// </summary>
internal sealed class LargeMessages(RequestMemory memory, TimeProvider time) : IDisposable
{
    /// <summary>The threshold for a large reply: more than one znode's data, or the names of 16,000 children.</summary>
    public const long AnswerBytes = RequestMemory.SmallBytesMax;

    /// <summary>How much of a large reply is copied into the pipe at a time.</summary>
    public const int PieceBytes = 512 * 1024;

    // Limits concurrent encoding to half the processors.
    private readonly SemaphoreSlim _turns = new(Math.Max(1, Environment.ProcessorCount / 2));

    /// <inheritdoc/>
    public void Dispose() => _turns.Dispose();

    /// <summary>Whether a request of this size needs a reservation.</summary>
    public static bool IsLarge(int requestBytes) => requestBytes > RequestMemory.UncountedBytes;

    /// <summary>Waits for memory for a partly received request.</summary>
    public Task TakeAsync(int requestBytes, CancellationToken stop) => memory.TakeAsync(requestBytes, stop);

    /// <summary>Reserves memory for a fully received request, without waiting.</summary>
    public void Take(int requestBytes) => memory.Take(requestBytes);

    /// <summary>Releases request memory.</summary>
    public void Return(long requestBytes) => memory.Return(requestBytes);

    /// <summary>Reads more of a request that holds a reservation.</summary>
    /// <exception cref="JuteFormatException">The client stopped sending while other requests wait for memory.</exception>
    public async ValueTask<ReadResult> ReadAsync(PipeReader input, CancellationToken stop)
    {
        ValueTask<ReadResult> reading = input.ReadAsync(stop);
        if (reading.IsCompleted)
        {
            return await reading;
        }
        Task<ReadResult> pending = reading.AsTask();
        return await memory.AwaitClientAsync(pending, time)
            ? await pending
            : throw new JuteFormatException(
                $"A partial request stalled for {memory.Patience.TotalSeconds:N0} s while other requests were waiting for memory."
            );
    }

    /// <summary>Encodes and sends a reply of the given estimated size.</summary>
    /// <exception cref="TimeoutException">
    /// The wait for memory timed out, or the client stopped reading while other requests wait for memory.
    /// </exception>
    public async Task<FlushResult> SendAsync(PipeWriter output, long answerBytes, Action<IBufferWriter<byte>> write)
    {
        long reservedBytes = answerBytes + PieceBytes;
        using var limit = new CancellationTokenSource(memory.Patience, time);
        try
        {
            await memory.TakeAsync(reservedBytes, limit.Token);
        }
        catch (OperationCanceledException)
        {
            throw new TimeoutException(
                $"Timed out after {memory.Patience.TotalSeconds:N0} s waiting for memory for a reply of {answerBytes} bytes. "
                    + "Raise Memory:RequestBytesMax or Memory:PatienceMs."
            );
        }
        try
        {
            var answer = new ArrayBufferWriter<byte>();
            await _turns.WaitAsync();
            try
            {
                write(answer);
            }
            finally
            {
                _turns.Release();
            }
            FlushResult sent = default;
            for (
                ReadOnlyMemory<byte> rest = answer.WrittenMemory;
                !rest.IsEmpty && !sent.IsCompleted;
                rest = rest[Math.Min(rest.Length, PieceBytes)..]
            )
            {
                output.Write(rest.Span[..Math.Min(rest.Length, PieceBytes)]);
                sent = await FlushAsync(output);
            }
            return sent;
        }
        finally
        {
            memory.Return(reservedBytes);
        }
    }

    private async Task<FlushResult> FlushAsync(PipeWriter output)
    {
        Task<FlushResult> sending = output.FlushAsync().AsTask();
        return await memory.AwaitClientAsync(sending, time)
            ? await sending
            : throw new TimeoutException(
                $"The client stopped reading a reply for {memory.Patience.TotalSeconds:N0} s while other requests were waiting for memory."
            );
    }
}
