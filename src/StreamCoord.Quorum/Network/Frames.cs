using System.Buffers.Binary;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using StreamCoord.Quorum.Discovery;

namespace StreamCoord.Quorum.Network;

/// <summary>Reads and writes frames: a big-endian length and JSON.</summary>
internal static class Frames
{
    /// <summary>Fits the snapshot of about a million partitions.</summary>
    public const int EnvelopeBytesMax = 256 * 1024 * 1024;

    private const int HelloBytesMax = 64 * 1024;

    public static bool IsConnectionFailure(Exception failure) =>
        failure
            is IOException
                or SocketException
                or TimeoutException
                or OperationCanceledException
                or AuthenticationException
                or InvalidDataException
                or ObjectDisposedException;

    public static byte[] Encode<T>(T value, JsonTypeInfo<T> type)
    {
        byte[] frame = [0, 0, 0, 0, .. JsonSerializer.SerializeToUtf8Bytes(value, type)];
        BinaryPrimitives.WriteInt32BigEndian(frame, frame.Length - sizeof(int));
        return frame;
    }

    public static T Decode<T>(byte[] body, JsonTypeInfo<T> type)
    {
        try
        {
            return JsonSerializer.Deserialize(body, type) ?? throw Invalid();
        }
        catch (Exception failure) when (failure is JsonException or NotSupportedException)
        {
            throw Invalid();
        }
    }

    public static async Task<Hello> ReadHelloAsync(Stream stream, CancellationToken cancellationToken) =>
        Decode(await ReadAsync(stream, HelloBytesMax, cancellationToken), QuorumJson.Default.Hello);

    public static async Task<byte[]> ReadAsync(Stream stream, int bytesMax, CancellationToken cancellationToken)
    {
        byte[] prefix = new byte[sizeof(int)];
        await stream.ReadExactlyAsync(prefix, cancellationToken);
        int length = BinaryPrimitives.ReadInt32BigEndian(prefix);
        if (length < 0 || length > bytesMax)
        {
            throw Invalid();
        }
        // Memory grows with the bytes that arrive, not with the length that the peer claims.
        byte[] body = [];
        for (int read = 0; read < length; read = body.Length)
        {
            Array.Resize(ref body, Math.Min(length, Math.Max(HelloBytesMax, 2 * read)));
            await stream.ReadExactlyAsync(body.AsMemory(read), cancellationToken);
        }
        return body;
    }

    private static InvalidDataException Invalid() => new("it does not use the quorum protocol");
}
