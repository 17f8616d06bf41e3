using System.IO.Pipelines;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>
/// The body of an import. A read reserves the import's memory, and sends the partial batches if the input pauses, as typed input does.
/// Used by one import.
/// </summary>
internal sealed class ImportBody(PipeReader input, ImportBatches batches, ImportMemory memory, TimeProvider time) : PipeReader
{
    private static readonly TimeSpan Linger = TimeSpan.FromMilliseconds(200);

    private ReadResult _last;

    /// <summary>The time of the last read in Unix milliseconds, which is the default timestamp of its records.</summary>
    public long ReadAtMs { get; private set; }

    /// <summary>How many bytes the caller has consumed.</summary>
    public long ConsumedBytes { get; private set; }

    public override async ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default)
    {
        _last = await ReadSomeAsync(cancellationToken);
        ReadAtMs = time.GetUtcNow().ToUnixTimeMilliseconds();
        try
        {
            await memory.EnsureAsync(_last.Buffer.Length, cancellationToken);
        }
        catch
        {
            // The web server can drain the body only after the read has ended.
            input.AdvanceTo(_last.Buffer.End);
            throw;
        }
        return _last;
    }

    public override bool TryRead(out ReadResult result) => throw new NotSupportedException();

    public override void AdvanceTo(SequencePosition consumed) => AdvanceTo(consumed, consumed);

    public override void AdvanceTo(SequencePosition consumed, SequencePosition examined)
    {
        ConsumedBytes += _last.Buffer.Slice(0, consumed).Length;
        input.AdvanceTo(consumed, examined);
    }

    public override void CancelPendingRead() => input.CancelPendingRead();

    public override void Complete(Exception? exception = null) => input.Complete(exception);

    private async ValueTask<ReadResult> ReadSomeAsync(CancellationToken stop)
    {
        ValueTask<ReadResult> reading = memory.ReadAsync(input, stop);
        if (reading.IsCompleted || !batches.HasUnsent)
        {
            return await reading;
        }
        Task<ReadResult> pending = reading.AsTask();
        await ((Task)pending).WaitAsync(Linger, time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!pending.IsCompleted)
        {
            await SendMeanwhileAsync(pending);
        }
        return await pending;
    }

    private async Task SendMeanwhileAsync(Task<ReadResult> pending)
    {
        try
        {
            await batches.SendAsync();
        }
        catch
        {
            // The pending read would block any other reader of the body.
            input.CancelPendingRead();
            input.AdvanceTo((await pending).Buffer.End);
            throw;
        }
    }
}
