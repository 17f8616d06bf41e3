using System.Text;
using System.Text.Json;
using StreamCoord.Records;

namespace StreamCoord.Gateway.Http;

/// <summary>Buffers server-sent events for a client. The caller sends and clears the buffer. Not thread-safe.</summary>
internal sealed class EventBuffer : IDisposable
{
    private const int KeptBytesMax = 128 * 1024;

    private readonly Utf8JsonWriter _json = new(Stream.Null, JsonReply.WriterOptions);

    /// <summary>The bytes to send. Callers write event ids and names to it directly.</summary>
    public PooledBuffer Bytes { get; } = new();

    /// <summary>Clears the buffer, and releases it if it is large, because the stream may stay idle for a long time.</summary>
    public void Clear()
    {
        if (Bytes.WrittenBytes > KeptBytesMax)
        {
            Bytes.Dispose();
        }
        Bytes.Truncate(0);
    }

    /// <summary>Writes a comment line, which clients ignore.</summary>
    public void WriteComment(string text) => Bytes.Write(Encoding.UTF8.GetBytes($": {text.ReplaceLineEndings(" ")}\n\n"));

    /// <summary>Starts an event's data line, which holds one JSON value.</summary>
    public Utf8JsonWriter BeginData()
    {
        Bytes.Write("data: "u8);
        _json.Reset(Bytes);
        return _json;
    }

    /// <summary>Ends the line and the event.</summary>
    public void EndData()
    {
        _json.Flush();
        Bytes.Write("\n\n"u8);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _json.Dispose();
        Bytes.Dispose();
    }
}
