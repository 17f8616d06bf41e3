using System.IO.Pipelines;

namespace StreamCoord.Grains.Backups;

/// <summary>Streams an archive into the target while it is being written. After a failure, it aborts the upload.</summary>
/// <param name="store">The target.</param>
/// <param name="confirm">Runs before the archive is completed. It must fail once another silo is the controller.</param>
/// <param name="time">The clock.</param>
internal sealed class ArchiveUpload(IBackupStore store, Func<Task> confirm, TimeProvider time)
{
    private static readonly TimeSpan AbortLimit = TimeSpan.FromSeconds(5);

    public async Task StoreAsync(string name, Func<Stream, CancellationToken, Task> write, long expectedBytes, CancellationToken stop)
    {
        var pipe = new Pipe();
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(stop);
        Task producing = ProduceAsync(write, pipe.Writer, ended.Token);
        try
        {
            await store.WriteAsync(name, pipe.Reader.AsStream(), expectedBytes, stop);
        }
        catch
        {
            // If this fails too, the next attempt repeats it.
            using var limit = new CancellationTokenSource(AbortLimit, time);
            await store.AbortAsync(name, limit.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw;
        }
        finally
        {
            await ended.CancelAsync();
            // Releases a writer that is waiting for room.
            await pipe.Reader.CompleteAsync();
            await producing;
        }
    }

    // Passes failures to the reader.
    private async Task ProduceAsync(Func<Stream, CancellationToken, Task> write, PipeWriter writer, CancellationToken stop)
    {
        try
        {
            await write(writer.AsStream(leaveOpen: true), stop);
            await confirm();
            await writer.CompleteAsync();
        }
        catch (Exception failure)
        {
            await writer.CompleteAsync(failure);
        }
    }
}
