using System.IO.Pipelines;
using StreamCoord.Records;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>
/// Splits a streamed body into lines at LF or CR LF. The last line needs no terminator; an empty body has no lines. Allocates nothing per
/// line and buffers at most one line. Used by one import.
/// </summary>
/// <param name="target">The topic.</param>
/// <param name="lines">Receives the lines.</param>
/// <param name="progress">Counts the lines.</param>
/// <param name="keepsCarriageReturns">Whether a CR before the LF is part of the line.</param>
internal sealed class ImportReader(ImportTarget target, IImportLine lines, ImportProgress progress, bool keepsCarriageReturns) : IDisposable
{
    private const byte LineFeed = (byte)'\n';
    private const byte CarriageReturn = (byte)'\r';

    /// <summary>The beginning of a line whose end has not arrived yet.</summary>
    private readonly PooledBuffer _begun = new();

    private bool _hasBegun;

    /// <summary>Reads to the end.</summary>
    public async Task ReadAsync(ImportBody input, CancellationToken stop)
    {
        while (true)
        {
            ReadResult result = await input.ReadAsync(stop);
            long nowMs = input.ReadAtMs;
            try
            {
                foreach (ReadOnlyMemory<byte> segment in result.Buffer)
                {
                    await TakeSegmentAsync(segment, nowMs);
                }
            }
            finally
            {
                // Also advance on failure, so that the web server can drain the body and the client receives the response.
                input.AdvanceTo(result.Buffer.End);
            }
            if (result.IsCompleted)
            {
                await TakeLastAsync(nowMs);
                return;
            }
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _begun.Dispose();

    private async ValueTask TakeSegmentAsync(ReadOnlyMemory<byte> segment, long nowMs)
    {
        int at = 0;
        for (int length = segment.Span.IndexOf(LineFeed); length >= 0; length = segment.Span[at..].IndexOf(LineFeed))
        {
            ReadOnlyMemory<byte> line = segment.Slice(at, length);
            at += length + 1;
            if (_hasBegun)
            {
                Begin(line.Span);
                line = _begun.WrittenMemory;
            }
            await lines.TakeAsync(WithoutReturn(line), nowMs);
            progress.EndLine();
            _begun.Truncate(0);
            _hasBegun = false;
        }
        if (at < segment.Length)
        {
            Begin(segment.Span[at..]);
        }
    }

    private void Begin(ReadOnlySpan<byte> part)
    {
        long length = (long)_begun.WrittenBytes + part.Length;
        if (length > target.LineBytesMax)
        {
            RequireLineFeeds(_begun.WrittenSpan);
            throw new LineException(ImportErrors.TooLong(length, target));
        }
        _begun.Write(part);
        _hasBegun = true;
    }

    private async ValueTask TakeLastAsync(long nowMs)
    {
        if (_hasBegun)
        {
            ReadOnlyMemory<byte> text = WithoutReturn(_begun.WrittenMemory);
            RequireLineFeeds(text.Span);
            await lines.TakeAsync(text, nowMs);
            progress.EndLine();
        }
    }

    private ReadOnlyMemory<byte> WithoutReturn(ReadOnlyMemory<byte> line) =>
        !keepsCarriageReturns && line.Span is [.., CarriageReturn] ? line[..^1] : line;

    /// <summary>Rejects a text with CR-only line endings, which would otherwise become a single record.</summary>
    private void RequireLineFeeds(ReadOnlySpan<byte> firstLine)
    {
        if (!keepsCarriageReturns && progress.Line == 1 && firstLine.Contains(CarriageReturn))
        {
            throw new LineException(
                GatewayErrors.InvalidRequest(
                    "The text has carriage returns but no line feeds. Convert its line endings to line feeds (tr '\\r' '\\n'), "
                        + "or import the raw bytes with the content type application/octet-stream."
                )
            );
        }
    }
}
