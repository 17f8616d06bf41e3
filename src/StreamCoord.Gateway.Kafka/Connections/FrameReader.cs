using System.Buffers.Binary;
using StreamCoord.Memory;
using StreamCoord.Protocol.Kafka;

namespace StreamCoord.Gateway.Kafka.Connections;

/// <summary>
/// Reads a connection's frames directly into the buffers from which their batches are written. A frame larger than
/// <see cref="RequestMemory.UncountedBytes"/> stays unread until the silo can reserve memory for all of it. Not thread-safe.
/// </summary>
internal sealed class FrameReader(Stream input, int frameBytesMax, RequestMemory memory, TimeProvider time)
{
    private const int LengthBytes = 4;

    private readonly byte[] _prefix = new byte[LengthBytes];

    /// <summary>The size limit for subsequent frames.</summary>
    public int FrameBytesMax { get; set; } = frameBytesMax;

    /// <summary>The next frame; null when the client has closed the connection between two frames.</summary>
    /// <exception cref="KafkaFormatException">
    /// The length is invalid, the connection closed mid-frame, or the client stalled while other requests needed the memory.
    /// </exception>
    public async ValueTask<Frame?> ReadAsync(CancellationToken stop)
    {
        int length = ParseLength(await input.ReadAtLeastAsync(_prefix, LengthBytes, throwOnEndOfStream: false, stop));
        if (length < 0)
        {
            return null;
        }
        if (length <= RequestMemory.UncountedBytes)
        {
            return new Frame(await FillAsync(length, isCounted: false, stop), length, memory, 0);
        }
        await memory.TakeAsync(length, stop);
        try
        {
            return new Frame(await FillAsync(length, isCounted: true, stop), length, memory, length);
        }
        catch
        {
            memory.Return(length);
            throw;
        }
    }

    private async ValueTask<byte[]> FillAsync(int length, bool isCounted, CancellationToken stop)
    {
        // Allocate as data arrives rather than trusting the declared length.
        byte[] buffer = ByteArrays.Rent(Math.Min(length, RequestMemory.UncountedBytes));
        for (int filled = 0; filled < length; )
        {
            buffer = filled < buffer.Length ? buffer : Grow(buffer, length);
            ValueTask<int> reading = input.ReadAsync(buffer.AsMemory(filled..Math.Min(length, buffer.Length)), stop);
            int count = isCounted && !reading.IsCompleted ? await AwaitClientAsync(reading.AsTask()) : await reading;
            if (count == 0)
            {
                ByteArrays.Return(buffer);
                throw new KafkaFormatException($"The connection ended {length - filled} bytes before the end of a request.");
            }
            filled += count;
        }
        return buffer;
    }

    private async ValueTask<int> AwaitClientAsync(Task<int> reading) =>
        await memory.AwaitClientAsync(reading, time)
            ? await reading
            : throw new KafkaFormatException(
                $"The client stalled mid-request for {memory.Patience.TotalSeconds:N0} s while other requests needed the memory."
            );

    // Takes the number of bytes that were read into the prefix. Returns -1 if the connection ended before it.
    private int ParseLength(int count)
    {
        if (count < LengthBytes)
        {
            return count == 0 ? -1 : throw new KafkaFormatException("The connection ended within the length prefix of a request.");
        }
        int length = BinaryPrimitives.ReadInt32BigEndian(_prefix);
        return length >= 0 && length <= FrameBytesMax ? length : throw new KafkaFormatException(Describe(length));
    }

    private string Describe(int length) =>
        _prefix switch
        {
            _ when IsHttp(_prefix) => "This looks like HTTP, but this port serves the Kafka protocol. Use the address in Http:Endpoint.",
            [0x16, 0x03, ..] => "This looks like TLS, but this port does not use TLS. "
                + "Configure the client for PLAINTEXT, or set Kafka:Security to Ssl or SaslSsl.",
            _ => $"Invalid request size of {length} bytes: it must be 0 to {FrameBytesMax}.",
        };

    private static bool IsHttp(ReadOnlySpan<byte> first) =>
        first.SequenceEqual("GET "u8)
        || first.SequenceEqual("PUT "u8)
        || first.SequenceEqual("POST"u8)
        || first.SequenceEqual("HEAD"u8)
        || first.SequenceEqual("DELE"u8)
        || first.SequenceEqual("PATC"u8)
        || first.SequenceEqual("OPTI"u8);

    // A typical large request grows only once.
    private static byte[] Grow(byte[] full, int length)
    {
        byte[] larger = ByteArrays.Rent((int)Math.Min(length, Math.Max(RequestMemory.SmallBytesMax, 2L * full.Length)));
        full.CopyTo(larger, 0);
        ByteArrays.Return(full);
        return larger;
    }
}
