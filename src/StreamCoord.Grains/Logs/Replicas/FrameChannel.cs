using System.Buffers;
using System.IO.Pipelines;
using Orleans.Serialization;
using StreamCoord.Threads;

namespace StreamCoord.Grains.Replicas;

/// <summary>
/// Exchanges numbered messages over a connection. A frame is the message's size and number, both 32-bit big-endian, and the message in
/// Orleans' format. Thread-safe, with one receiver.
/// </summary>
/// <param name="input">The connection's incoming bytes.</param>
/// <param name="output">Its outgoing bytes.</param>
/// <param name="abort">Closes the connection, which must fail a pending read or write. Idempotent.</param>
/// <param name="serializer">The silo's serializer.</param>
internal sealed class FrameChannel(Stream input, Stream output, Action abort, Serializer serializer)
{
    /// <summary>The same as Orleans' limit for a call.</summary>
    public const int MessageBytesMax = 100 * 1024 * 1024;

    private const int HeadBytes = OutgoingFrame.HeadBytes;

    private static readonly StreamPipeReaderOptions Reads = new(bufferSize: 128 * 1024, minimumReadSize: 16 * 1024, leaveOpen: true);

    // The unsent frames, guarded by this queue's monitor. Adding a frame to an empty queue starts the send loop.
    private readonly Queue<OutgoingFrame> _unsent = new();

    public void Abort() => abort();

    /// <summary>
    /// Sends a message after all earlier ones. The batches of a push must not change until the peer has responded. A failure aborts the
    /// connection.
    /// </summary>
    public void Send<T>(int number, T message)
    {
        var frame = new OutgoingFrame(output);
        serializer.Serialize(message, frame);
        frame.End(number);
        lock (_unsent)
        {
            _unsent.Enqueue(frame);
            if (_unsent.Count > 1)
            {
                return;
            }
        }
        _ = SendAllAsync(frame);
    }

    /// <summary>Passes each message to a handler, in order, until the connection ends. Then aborts it.</summary>
    /// <exception cref="IOException">The connection has failed.</exception>
    /// <exception cref="InvalidDataException">A frame has an invalid size.</exception>
    public async Task ReceiveAsync<T>(Action<int, T> handle)
    {
        var reader = PipeReader.Create(input, Reads);
        try
        {
            int neededBytes = HeadBytes;
            while (await reader.ReadAtLeastAsync(neededBytes).ConfigureAwait(false) is { IsCompleted: false, Buffer: var bytes })
            {
                neededBytes = HandleAll(ref bytes, handle);
                reader.AdvanceTo(bytes.Start, bytes.End);
            }
        }
        finally
        {
            abort();
            await reader.CompleteAsync().ConfigureAwait(false);
        }
    }

    // Leaves the incomplete frame, and returns the size that it must reach.
    private int HandleAll<T>(ref ReadOnlySequence<byte> bytes, Action<int, T> handle)
    {
        using FollowUps.Scope scope = FollowUps.Collect();
        while (
            new SequenceReader<byte>(bytes) is var head && head.TryReadBigEndian(out int sizeBytes) && head.TryReadBigEndian(out int number)
        )
        {
            if (sizeBytes is <= 0 or > MessageBytesMax)
            {
                throw new InvalidDataException($"A frame declares {sizeBytes} bytes, but must have 1 to {MessageBytesMax}.");
            }
            if (head.Remaining < sizeBytes)
            {
                return HeadBytes + sizeBytes;
            }
            handle(number, serializer.Deserialize<T>(bytes.Slice(HeadBytes, sizeBytes))!);
            bytes = bytes.Slice(HeadBytes + sizeBytes);
        }
        return HeadBytes;
    }

    private async Task SendAllAsync(OutgoingFrame? frame)
    {
        while (frame is not null)
        {
            try
            {
                await frame.SendAsync().ConfigureAwait(false);
                frame.Dispose();
            }
#pragma warning disable CA1031 // The receiver reports the end of the connection.
            catch (Exception)
#pragma warning restore CA1031
            {
                abort();
            }
            lock (_unsent)
            {
                _unsent.Dequeue();
                _unsent.TryPeek(out frame);
            }
        }
    }
}
