using System.Buffers.Binary;
using System.Runtime.InteropServices;
using StreamCoord.Gateway.Kafka.Dispatch;
using StreamCoord.Memory;
using StreamCoord.Partitions;
using StreamCoord.Protocol.Kafka;
using StreamCoord.Sockets;
using StreamCoord.Threads;

namespace StreamCoord.Gateway.Kafka.Connections;

/// <summary>
/// Sends the responses of one connection. Combines small ones into one send, and does not copy large ones. Not thread-safe.
/// </summary>
/// <param name="output">The connection. Only a <see cref="PolledStream"/> can send <see cref="FileRecords"/>.</param>
/// <param name="memory">The budget that a stalled client must not hold on to.</param>
/// <param name="time">The clock.</param>
/// <param name="stop">Cancels sending.</param>
internal sealed class ResponseWriter(Stream output, RequestMemory memory, TimeProvider time, CancellationTokenSource stop)
{
    private const int BufferBytes = 64 * 1024;

    // A client is stalled if it does not read this much within the memory budget's timeout.
    private const int PieceBytes = 512 * 1024;

    // The unsent bytes are _buffer[.._bufferedBytes]. Null after a flush, so an idle connection holds no buffer.
    private byte[]? _buffer;
    private int _bufferedBytes;

    /// <summary>Writes a response, which may be disposed afterwards. Its end may stay buffered until <see cref="FlushAsync"/>.</summary>
    public async ValueTask WriteAsync(KafkaResponse response, int correlationId)
    {
        using var writer = new KafkaWriter();
        response.Write(writer, correlationId);
        if (!FollowUps.MaySend(writer.Length))
        {
            await Task.Yield();
        }
        await MakeRoomAsync(sizeof(int));
        BinaryPrimitives.WriteInt32BigEndian(Reserve(sizeof(int)).Span, checked((int)writer.Length));
        foreach (ReadOnlyMemory<byte> part in writer.Parts)
        {
            if (MemoryMarshal.TryGetMemoryManager(part, out FileRecords? records))
            {
                await SendAsync(records);
                continue;
            }
            await MakeRoomAsync(part.Length);
            if (part.Length <= BufferBytes)
            {
                part.CopyTo(Reserve(part.Length));
            }
            else
            {
                await SendAsync(part);
            }
        }
    }

    /// <summary>Sends the buffered bytes.</summary>
    public async ValueTask FlushAsync()
    {
        if (_buffer is { } buffer)
        {
            ReadOnlyMemory<byte> bytes = buffer.AsMemory(0, _bufferedBytes);
            (_buffer, _bufferedBytes) = (null, 0);
            await SendAsync(bytes);
            ByteArrays.Return(buffer);
        }
    }

    private ValueTask MakeRoomAsync(int sizeBytes) => sizeBytes > BufferBytes - _bufferedBytes ? FlushAsync() : ValueTask.CompletedTask;

    private Memory<byte> Reserve(int sizeBytes)
    {
        _buffer ??= ByteArrays.Rent(BufferBytes);
        _bufferedBytes += sizeBytes;
        return _buffer.AsMemory(_bufferedBytes - sizeBytes, sizeBytes);
    }

    private async ValueTask SendAsync(FileRecords records)
    {
        var socket = (PolledStream)output;
        for (int at = 0; at < records.SizeBytes; )
        {
            await FlushAsync();
            int sentBytes = records.TrySend(socket.Socket.SafeHandle, at);
            at += sentBytes;
            if (sentBytes == 0)
            {
                // The socket is full or the pages were evicted. A regular send of the next piece can wait for either.
                Memory<byte> piece = Reserve(Math.Min(BufferBytes, records.SizeBytes - at));
                await records.ReadAsync(piece, at);
                at += piece.Length;
            }
            else if (at < records.SizeBytes)
            {
                await AwaitClientAsync(socket.WaitWritableAsync(stop.Token));
            }
        }
    }

    private async ValueTask SendAsync(ReadOnlyMemory<byte> bytes)
    {
        for (int at = 0; at < bytes.Length; at += PieceBytes)
        {
            await AwaitClientAsync(output.WriteAsync(bytes.Slice(at, Math.Min(PieceBytes, bytes.Length - at)), stop.Token).AsTask());
        }
    }

    private async ValueTask AwaitClientAsync(Task sending)
    {
        if (!await memory.AwaitClientAsync(sending, time))
        {
            // The send must end before its memory is reused.
            await stop.CancelAsync();
            await sending.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw new KafkaCloseException(
                $"The client stopped reading a response for {memory.Patience.TotalSeconds:N0} s while other requests needed the memory."
            );
        }
        await sending;
    }
}
