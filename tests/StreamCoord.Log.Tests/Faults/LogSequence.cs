using StreamCoord.Log.Tests.Keys;
using StreamCoord.Partitions;
using StreamCoord.TestSupport.Disk;

namespace StreamCoord.Log.Tests.Faults;

/// <summary>Changes a log as its replica would, with retries, and notes what it acknowledges.</summary>
internal sealed class LogSequence(FaultRun<LogPromise> run, PartitionLog log, TimeProvider time)
{
    private int _count;

    public PartitionLog Log => log;

    public FaultRun<LogPromise> Run => run;

    /// <summary>Appends one batch for each character, which is its key.</summary>
    public async Task AppendAsync(string keys, int sizeBytes = 0)
    {
        foreach (char key in keys)
        {
            await run.RetryAsync(async () =>
            {
                await (log.NeedsEpoch ? log.Replication.BeginEpochAsync((await log.Files.RecoverAsync()).Next()) : Task.CompletedTask);
                var record = new Keyed(
                    $"{key}",
                    $"v{_count++}".PadRight(sizeBytes),
                    TimestampMs: time.GetUtcNow().ToUnixTimeMilliseconds()
                );
                AppendReply reply = await log.PutAsync(record);
                ThrowIfFailed(reply.Message);
                run.Promised = run.Promised with { Kept = run.Promised.Kept.Add((reply.BaseOffset.Value, record.Key!, record.Value!)) };
            });
        }
    }

    /// <summary>Writes an aborted transaction. Only for the preparation.</summary>
    public async Task AbortAsync()
    {
        await log.ProduceAsync((7, 0, true), new Keyed("a", "aborted", TimestampMs: time.GetUtcNow().ToUnixTimeMilliseconds()));
        await log.EndAsync(7, isCommit: false);
        run.Promised = run.Promised with { Gone = run.Promised.Gone.Add("aborted") };
    }

    public async Task TruncateAsync(long end)
    {
        var removed = run.Promised.Kept.FindAll(each => each.Offset >= end);
        run.Promised = run.Promised with { Kept = run.Promised.Kept.RemoveRange(removed) };
        await run.RetryAsync(() => log.Replication.TruncateAsync(new Offset(end)));
        run.Promised = run.Promised with { Gone = run.Promised.Gone.AddRange(removed.Select(each => each.Value)) };
    }

    public async Task DeleteRecordsAsync(long before)
    {
        AllowStart(before);
        await run.RetryAsync(async () => ThrowIfFailed((await log.Maintenance.DeleteRecordsAsync(new Offset(before))).Message));
        run.Promised = run.Promised with { Start = (before, before) };
    }

    public void AllowStart(long start) => run.Promised = run.Promised with { Start = (run.Promised.Start.Min, start) };

    private static void ThrowIfFailed(string? message)
    {
        if (message is not null)
        {
            throw new IOException(message);
        }
    }
}
