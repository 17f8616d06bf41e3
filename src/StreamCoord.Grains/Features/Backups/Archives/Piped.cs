using System.IO.Pipelines;

namespace StreamCoord.Grains.Backups;

/// <summary>Connects code that writes a stream with code that reads one. Stateless.</summary>
internal static class Piped
{
    private const int BufferBytes = 1024 * 1024;

    private static readonly PipeOptions Options = new(
        pauseWriterThreshold: BufferBytes,
        resumeWriterThreshold: BufferBytes / 2,
        minimumSegmentSize: BufferBytes / 16,
        useSynchronizationContext: false
    );

    /// <summary>Completes when both have ended. The writer's failure is thrown by the reader's stream, in place of its end.</summary>
    public static async Task RunAsync(Func<Stream, CancellationToken, Task> write, Func<Stream, Task> read, CancellationToken stop)
    {
        var pipe = new Pipe(Options);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(stop);
        Task writing = WriteAsync(write, pipe.Writer, ended.Token);
        try
        {
            await read(pipe.Reader.AsStream(leaveOpen: true));
        }
        finally
        {
            await ended.CancelAsync();
            await pipe.Reader.CompleteAsync();
            await writing;
        }
    }

    private static async Task WriteAsync(Func<Stream, CancellationToken, Task> write, PipeWriter writer, CancellationToken stop)
    {
        try
        {
            await write(writer.AsStream(leaveOpen: true), stop);
            await writer.CompleteAsync();
        }
        catch (Exception failure)
        {
            await writer.CompleteAsync(failure);
        }
    }
}
