using System.IO.Pipelines;
using System.Text.Encodings.Web;
using System.Text.Json;
using StreamCoord.Api;
using StreamCoord.Records;

namespace StreamCoord.Gateway.Http;

/// <summary>Writes JSON responses.</summary>
internal static class JsonReply
{
    private const int PieceBytes = 64 * 1024;

    /// <summary>Escapes only what JSON requires, to keep text readable. Safe because responses are never embedded in HTML.</summary>
    public static readonly JsonWriterOptions WriterOptions = new()
    {
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        SkipValidation = true,
    };

    private static readonly JsonSerializerOptions StreamOptions = new(ApiJson.Default.Options) { Encoder = WriterOptions.Encoder };

    /// <summary>Sends a model of <see cref="ApiJson"/> with the response's current status.</summary>
    public static Task WriteModelAsync<T>(HttpContext context, T model, string contentType = "application/json") =>
        WriteAsync(context, context.Response.StatusCode, writer => JsonSerializer.Serialize(writer, model, ApiJson.Of<T>()), contentType);

    /// <summary>Streams a model that may be too large to buffer.</summary>
    public static Task StreamModelAsync<T>(HttpContext context, T model)
    {
        context.Response.ContentType = "application/json";
        return JsonSerializer.SerializeAsync(context.Response.BodyWriter, model, StreamOptions, context.RequestAborted);
    }

    /// <summary>Sends one JSON value, fully buffered before the first byte is sent.</summary>
    public static async Task WriteAsync(
        HttpContext context,
        int status,
        Action<Utf8JsonWriter> write,
        string contentType = "application/json"
    )
    {
        using var body = new PooledBuffer();
        await using (var writer = new Utf8JsonWriter(body, WriterOptions))
        {
            write(writer);
        }
        context.Response.StatusCode = status;
        context.Response.ContentType = contentType;
        context.Response.ContentLength = body.WrittenBytes;
        if (!HttpMethods.IsHead(context.Request.Method))
        {
            await context.Response.Body.WriteAsync(body.WrittenMemory, context.RequestAborted);
        }
    }

    /// <summary>Streams one possibly large JSON value. A failure partway through can only abort the response.</summary>
    /// <param name="context">The request.</param>
    /// <param name="write">Writes the value, yielding wherever it may be flushed.</param>
    /// <param name="contentType">The media type.</param>
    public static async Task StreamAsync<T>(
        HttpContext context,
        Func<Utf8JsonWriter, IEnumerable<T>> write,
        string contentType = "application/json"
    )
    {
        context.Response.StatusCode = StatusCodes.Status200OK;
        context.Response.ContentType = contentType;
        if (HttpMethods.IsHead(context.Request.Method))
        {
            return;
        }
        PipeWriter output = context.Response.BodyWriter;
        await using var writer = new Utf8JsonWriter(output, WriterOptions);
        long sentBytes = 0;
        foreach (T _ in write(writer))
        {
            if (writer.BytesCommitted + writer.BytesPending - sentBytes >= PieceBytes)
            {
                await writer.FlushAsync(context.RequestAborted);
                await output.FlushAsync(context.RequestAborted);
                sentBytes = writer.BytesCommitted;
            }
        }
    }
}
