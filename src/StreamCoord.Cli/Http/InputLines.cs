using System.Buffers;
using System.IO.Pipelines;
using System.Text;

namespace StreamCoord.Cli.Http;

/// <summary>Reads and counts the lines that the tool parses itself. The caller disposes the input. Not thread-safe.</summary>
internal sealed class InputLines(Stream input, Encoding? declared) : IDisposable
{
    private readonly StreamReader _reader = StrictText.Open(
        new LineByLine(PipeReader.Create(input, new(bufferSize: 64 * 1024, leaveOpen: true))).AsStream(),
        declared
    );

    /// <summary>The number of the line that was read last, from 1.</summary>
    public long Number { get; private set; }

    /// <summary>Returns the next line, or null at the end.</summary>
    /// <exception cref="CliException">The line has bytes that are not valid in the encoding.</exception>
    public async ValueTask<string?> ReadAsync(CancellationToken stop = default)
    {
        Number++;
        try
        {
            string? line = await _reader.ReadLineAsync(stop);

            // After the byte order mark of another encoding, such as UTF-16, a reader replaces invalid bytes instead of throwing.
            bool replaces = _reader.CurrentEncoding.DecoderFallback is DecoderReplacementFallback;
            return replaces && line?.Contains('\uFFFD', StringComparison.Ordinal) == true ? throw Invalid() : line;
        }
        catch (DecoderFallbackException)
        {
            throw Invalid();
        }
    }

    public void Dispose() => _reader.Dispose();

    private CliException Invalid() =>
        CliException.Usage(
            $"Line {Number}: The text is not valid {_reader.CurrentEncoding.WebName}. "
                + "Specify its encoding with --encoding, such as windows-1252."
        );

    /// <summary>A reader decodes all that it gets at once. With one line at a time, it fails at the line that is invalid.</summary>
    private sealed class LineByLine(PipeReader inner) : PipeReader
    {
        public override async ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default)
        {
            ReadResult read = await inner.ReadAsync(cancellationToken);
            return read.Buffer.PositionOf((byte)'\n') is { } end
                ? new(read.Buffer.Slice(0, read.Buffer.GetPosition(1, end)), read.IsCanceled, isCompleted: false)
                : read;
        }

        public override bool TryRead(out ReadResult result) => throw new NotSupportedException();

        public override void AdvanceTo(SequencePosition consumed) => inner.AdvanceTo(consumed);

        public override void AdvanceTo(SequencePosition consumed, SequencePosition examined) => inner.AdvanceTo(consumed, examined);

        public override void CancelPendingRead() => inner.CancelPendingRead();

        public override void Complete(Exception? exception = null) => inner.Complete(exception);
    }
}
