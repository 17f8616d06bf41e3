using StreamCoord.Streaming.Adapters;
using StreamCoord.Streaming.Diagnostics;

namespace StreamCoord.Streaming.Reading;

/// <summary>
/// Reads the log for followers that lag the backlog, in chunks and for a few followers at a time. Unreadable ranges are reported to the
/// subscriber and skipped. Runs on the queue's pulling agent.
/// </summary>
internal sealed class CatchUp(ProviderContext context, TopicPartition partition, PartitionQueue queue, CancellationToken stopping)
    : IAsyncDisposable
{
    private const int ReadersMax = 4;

    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(1);

    /// <summary>How long to wait for a record before checking whether the end was reached without one.</summary>
    private static readonly TimeSpan LookPause = TimeSpan.FromMilliseconds(20);

    private readonly SemaphoreSlim _places = new(ReadersMax, ReadersMax);
    private readonly Dictionary<Follower, Task> _reading = [];

    /// <summary>Starts a read if the follower needs one and none is running.</summary>
    public void ReadFor(Follower follower)
    {
        if (follower.WantsRead && !_reading.ContainsKey(follower))
        {
            _reading.Add(follower, RunAsync(follower));
        }
    }

    /// <summary>Waits for the running reads. Call after cancelling the stopping token.</summary>
    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_reading.Values);
        _places.Dispose();
    }

    private async Task RunAsync(Follower follower)
    {
        try
        {
            // Let the caller finish updating its followers.
            await Task.Yield();
            await _places.WaitAsync(stopping);
            try
            {
                await ReadAsync(follower);
            }
            finally
            {
                _places.Release();
            }
            _reading.Remove(follower);
            queue.Call(follower.Stream);
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            // The queue's next owner continues the read.
        }
    }

    private async Task ReadAsync(Follower follower)
    {
        try
        {
            await using var log = new LogTail(context.Client, partition, follower.Next);
            while (follower.MayRead)
            {
                if (await log.TryMoveNextAsync())
                {
                    Take(follower, log.Current);
                    continue;
                }
                follower.Advance(log.Next);
                if (follower.MayRead)
                {
                    await Task.WhenAny(log.Ready, Task.Delay(LookPause, context.Time, stopping)).WaitAsync(stopping);
                }
            }
        }
        catch (OffsetGoneException gone) when (gone.LogStart > follower.Next)
        {
            Fail(
                follower,
                gone.LogStart,
                $"The log begins at {gone.LogStart}; earlier records were deleted. "
                    + $"Subscribe with a token at or after that offset, or increase the topic's retention.ms and retention.bytes."
            );
        }
        catch (DamagedRecordsException damage) when (damage.SkipTo > follower.Next)
        {
            Fail(follower, damage.SkipTo, "The next events are damaged on disk.");
        }
        catch (StreamCoordException failure)
        {
            StreamLog.NotRead(context.Logger, partition, failure.Message);
            await Task.Delay(RetryPause, context.Time, stopping);
        }
    }

    private void Fail(Follower follower, Offset resumeAt, string reason) =>
        follower.Fail(new EventGapException(follower.Stream, queue.PlacesOf(follower.Stream), follower.Next, resumeAt, reason), resumeAt);

    // Copies the value. Most fetched records are for other streams, and a reference would keep them all in memory.
    private static void Take(Follower follower, in ConsumedRecord record)
    {
        if (record.Key is not { } key || !key.Span.SequenceEqual(follower.Stream.Key.Span))
        {
            follower.Advance(record.Offset + 1);
            return;
        }
        follower.Add(record.Offset, record.Value is { } value ? value.ToArray() : default(ReadOnlyMemory<byte>?));
    }
}
