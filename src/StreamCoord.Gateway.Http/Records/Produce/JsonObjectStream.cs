using System.Buffers;
using System.IO.Pipelines;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>
/// Reads concatenated JSON objects from a body, with white space or nothing between them. Holds one object at a time. Used by one request.
/// </summary>
internal sealed class JsonObjectStream(PipeReader input, long objectBytesMax)
{
    /// <summary>White space, and the byte order mark that some editors begin a file with.</summary>
    private static ReadOnlySpan<byte> Between => " \t\r\n\ufeff"u8;

    private JsonObjectFramer _framer;

    /// <summary>The next object; null at the end of the body.</summary>
    /// <exception cref="RequestException">The input is not an object, is truncated or is too large. Reading cannot continue.</exception>
    public async Task<byte[]?> ReadAsync(CancellationToken stop)
    {
        while (true)
        {
            ReadResult result = await input.ReadAsync(stop);
            ReadOnlySequence<byte> buffer = SkipWhiteSpace(result.Buffer);
            if (!buffer.IsEmpty && _framer.TryComplete(buffer))
            {
                return Take(buffer);
            }
            if (buffer.Length > objectBytesMax)
            {
                input.AdvanceTo(result.Buffer.End);
                RequestException.Throw(
                    GatewayErrors.TooLarge(
                        $"A record is larger than the {objectBytesMax} bytes that "
                            + $"{HttpGatewayOptions.Section}:{nameof(HttpGatewayOptions.RequestBodyBytesMax)} allows."
                    )
                );
            }
            input.AdvanceTo(buffer.Start, result.Buffer.End);
            if (result.IsCompleted)
            {
                return buffer.IsEmpty
                    ? null
                    : throw new RequestException(GatewayErrors.InvalidRequest("Bad Request: The body ends in the middle of a record."));
            }
        }
    }

    private byte[] Take(ReadOnlySequence<byte> buffer)
    {
        buffer = buffer.Slice(0, _framer.ScannedBytes);
        _framer.Reset();
        byte[] json = buffer.ToArray();
        input.AdvanceTo(buffer.End);
        return json;
    }

    private ReadOnlySequence<byte> SkipWhiteSpace(ReadOnlySequence<byte> buffer)
    {
        if (_framer.ScannedBytes > 0)
        {
            return buffer;
        }
        var reader = new SequenceReader<byte>(buffer);
        reader.AdvancePastAny(Between);
        if (reader.TryPeek(out byte first) && first != (byte)'{')
        {
            input.AdvanceTo(buffer.End);
            RequestException.Throw(GatewayErrors.InvalidRequest("Bad Request: Each record must be a JSON object, beginning with '{'."));
        }
        return buffer.Slice(reader.Position);
    }
}
