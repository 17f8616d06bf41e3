using System.Net;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json.Nodes;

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
        await using var writer = new StreamWriter(stream, new UTF8Encoding(false), BufferBytes, leaveOpen: true);
        var headers = _options
            .Headers.Select(header => (name: header.Key, value: Convert.ToBase64String(Encoding.UTF8.GetBytes(header.Value))))
            .ToArray();
        long total = 0;
        while (await ReadLineAsync(reader) is { } line)
        {
            if (_options.Skips(line))
            {
                // The gateway skips the blank line but counts it.
                await writer.WriteLineAsync();
                continue;
            }
            JsonObject? record = RecordOf(line);
            if (record is null)
            {
                Problem = $"Line {reader.Number}: Missing key separator '{_options.KeySeparator}' in '{line}'.";
                break;
            }
            if (headers.Length > 0)
            {
                record["headers"] = new JsonArray([
                    .. headers.Select(header => new JsonObject { ["name"] = header.name, ["value_base64"] = header.value }),
                ]);
            }
            await writer.WriteLineAsync(Invocation.Write(record));
            _progress(total += line.Length + 1);
        }
        if (Problem is not null)
        {
            await writer.WriteLineAsync("refused");
        }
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

    private JsonObject? RecordOf(string line)
    {
        if (_options.KeySeparator is not { } separator)
        {
            return new JsonObject { ["key"] = _options.Key, ["value"] = ValueOf(line) };
        }
        int at = line.IndexOf(separator, StringComparison.Ordinal);
        return at < 0 ? null : new JsonObject { ["key"] = line[..at], ["value"] = ValueOf(line[(at + separator.Length)..]) };
    }

    private string? ValueOf(string text) => text == _options.NullMarker ? null : text;
}
