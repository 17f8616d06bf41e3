using StreamCoord.Gateway.Kafka.Dispatch;
using StreamCoord.Memory;
using StreamCoord.Protocol.Kafka;

namespace StreamCoord.Gateway.Kafka.Connections;

/// <summary>One raw request, without its length prefix, in pooled memory. The owner disposes it once nothing references it.</summary>
/// <param name="buffer">The pooled buffer.</param>
/// <param name="sizeBytes">The request size.</param>
/// <param name="memory">The budget from which <paramref name="takenBytes"/> were reserved.</param>
/// <param name="takenBytes">The bytes to release on disposal.</param>
internal sealed class Frame(byte[] buffer, int sizeBytes, RequestMemory memory, long takenBytes) : IDisposable
{
    private byte[]? _buffer = buffer;

    /// <summary>The request size in bytes.</summary>
    public int SizeBytes => sizeBytes;

    /// <summary>The request.</summary>
    public ReadOnlyMemory<byte> Bytes => _buffer.AsMemory(0, sizeBytes);

    /// <inheritdoc/>
    public void Dispose()
    {
        if (Interlocked.Exchange(ref _buffer, null) is { } owned)
        {
            ByteArrays.Return(owned);
            if (takenBytes > 0)
            {
                memory.Return(takenBytes);
            }
        }
    }

    /// <summary>Releases the reservation without pooling the buffer, which a partly started request may still read.</summary>
    public void Abandon()
    {
        if (Interlocked.Exchange(ref _buffer, null) is not null)
        {
            memory.Return(takenBytes);
        }
    }

    /// <summary>
    /// Reads the header, including the tagged fields of a flexible version. The body starts at <paramref name="bodyAt"/>.
    /// </summary>
    /// <exception cref="KafkaFormatException">The header is missing or malformed.</exception>
    public FrameHeader ReadHeader(ApiTable apis, out int bodyAt)
    {
        var reader = new KafkaReader(Bytes);
        short apiKey = reader.ReadInt16();
        short version = reader.ReadInt16();
        int correlationId = reader.ReadInt32();
        string? clientId = reader.ReadNullableString(flexible: false);
        if (apis.Find(apiKey) is { } api && api.VersionMin <= version && version <= api.VersionMax && api.IsFlexible(version))
        {
            reader.SkipTags();
        }
        bodyAt = reader.Position;
        return new FrameHeader(apiKey, version, correlationId, clientId);
    }
}

/// <summary>A request's header.</summary>
/// <param name="ApiKey">The API.</param>
/// <param name="Version">Its version.</param>
/// <param name="CorrelationId">The id that matches the response to the request.</param>
/// <param name="ClientId">The client id, or null.</param>
internal readonly record struct FrameHeader(short ApiKey, short Version, int CorrelationId, string? ClientId);
