using System.Buffers;
using System.Net;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;

namespace StreamCoord.Cli.Http;

/// <summary>
/// Streams input lines as the body of an import. Lines are sent unchanged unless the options require client-side parsing.
/// </summary>
internal sealed class LineContent : HttpContent
{
    private const int BufferBytes = 64 * 1024;

    private readonly Stream _input;
    private readonly LineOptions _options;
    private readonly Action<long> _progress;
    private readonly long? _length;

    /// <summary>Creates the request body.</summary>
    /// <param name="input">The input. The caller disposes it.</param>
    /// <param name="options">The line format.</param>
    /// <param name="progress">Receives the number of bytes read so far.</param>
    public LineContent(Stream input, LineOptions options, Action<long> progress)
    {
        (_input, _options, _progress) = (input, options, progress);
        _length = !options.NeedsParsing && input.CanSeek ? input.Length - input.Position : null;
        Headers.ContentType = new MediaTypeHeaderValue(
            options.NeedsParsing || options.IsJson ? "application/x-ndjson"
            : options.IsCsv ? "text/csv"
            : "text/plain"
        )
        {
            CharSet = options.NeedsParsing ? null : options.Encoding?.WebName,
        };
        if (options.IsCsv)
        {
            Headers.ContentType.Parameters.Add(new NameValueHeaderValue("header", "present"));
        }
    }

    /// <summary>
    /// The parse error, or null. The lines before the bad one were sent, followed by a placeholder that the gateway rejects.
    /// </summary>
    public string? Problem { get; private set; }

    /// <inheritdoc/>
    protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context) =>
        await (_options.NeedsParsing ? WriteObjectsAsync(stream) : CopyAsync(stream));

    /// <inheritdoc/>
    protected override bool TryComputeLength(out long length)
    {
        length = _length ?? 0;
        return _length is not null;
    }

    private async Task CopyAsync(Stream stream)
    {
        byte[] buffer = new byte[BufferBytes];
        long total = 0;
        int count;
        // Data appended to the file during the upload is not sent.
        while ((count = await _input.ReadAsync(buffer.AsMemory(0, (int)Math.Min(buffer.Length, (_length ?? long.MaxValue) - total)))) > 0)
        {
            await stream.WriteAsync(buffer.AsMemory(0, count));
            // Flush so that a typed line is sent immediately.
            await stream.FlushAsync();
            _progress(total += count);
        }
    }

    private async Task WriteObjectsAsync(Stream stream)
    {
        using var reader = new InputLines(_input, _options.Encoding);
        var buffer = new ArrayBufferWriter<byte>(BufferBytes);
        await using var json = new Utf8JsonWriter(buffer, new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping });
        long total = 0;
        while (await ReadLineAsync(reader) is { } line)
        {
            // A skipped line is sent blank, so that the gateway counts it.
            if (!_options.Skips(line) && !TryWriteRecord(json, line))
            {
                Problem = $"Line {reader.Number}: Missing key separator '{_options.KeySeparator}' in '{line}'.";
                break;
            }
            buffer.Write("\n"u8);
            if (buffer.WrittenCount >= BufferBytes)
            {
                await stream.WriteAsync(buffer.WrittenMemory);
                buffer.ResetWrittenCount();
            }
            _progress(total += line.Length + 1);
        }
        buffer.Write(Problem is null ? [] : "refused\n"u8);
        await stream.WriteAsync(buffer.WrittenMemory);
    }

    private async ValueTask<string?> ReadLineAsync(InputLines reader)
    {
        try
        {
            return await reader.ReadAsync();
        }
        catch (CliException invalid)
        {
            Problem = invalid.Message;
            return null;
        }
    }

    private bool TryWriteRecord(Utf8JsonWriter json, string line)
    {
        string?[] parts = _options.KeySeparator is { } separator ? SplitAt(line, separator) : [_options.Key, line];
        if (parts is not [var key, var value])
        {
            return false;
        }
        json.Reset();
        json.WriteStartObject();
        json.WriteString("key", key);
        json.WriteString("value", value == _options.NullMarker ? null : value);
        if (_options.Headers.Count > 0)
        {
            json.WriteStartArray("headers");
            foreach ((string name, string text) in _options.Headers)
            {
                json.WriteStartObject();
                json.WriteString("name", name);
                json.WriteBase64String("value_base64", Encoding.UTF8.GetBytes(text));
                json.WriteEndObject();
            }
            json.WriteEndArray();
        }
        json.WriteEndObject();
        json.Flush();
        return true;
    }

    private static string?[] SplitAt(string line, string separator) =>
        line.IndexOf(separator, StringComparison.Ordinal) is >= 0 and var at ? [line[..at], line[(at + separator.Length)..]] : [];
}
