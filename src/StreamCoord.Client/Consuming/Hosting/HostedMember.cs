using System.Collections.Concurrent;
using StreamCoord.Client.Calls;
using StreamCoord.Client.Handling;
using StreamCoord.Groups;
using StreamCoord.Partitions;
using StreamCoord.Records;

namespace StreamCoord.Client.Consuming;

/// <summary>One group member of a hosted consumer. It handles one record at a time. Runs once.</summary>
/// <remarks>
/// The position passes a record only after its handler has returned, or the policy or an operator has given it up. Until then the record's
/// partition is paused between the attempts, so it holds up neither the other partitions nor a rebalance.
/// </remarks>
/// <param name="runs">Its handlers.</param>
/// <param name="options">The options.</param>
/// <param name="call">Deserializes a record, and passes it to a handler.</param>
/// <param name="abandoned">
/// The handlers that have ignored their cancellation, for all of the app's members. The partition of each waits for it, to keep the order.
/// </param>
/// <param name="shutdown">The host's shutdown.</param>
internal sealed class HostedMember(
    HandlerRuns runs,
    HostedConsumerOptions options,
    Func<object, ConsumedRecord, Attempt, Task> call,
    ConcurrentDictionary<TopicPartition, Attempt> abandoned,
    Shutdown shutdown
)
{
    /// <summary>An app often creates its topic just after it has started.</summary>
    private const int QuietAttempts = 3;

    /// <summary>How long a partition's fetch is handled before the other partitions get their turn.</summary>
    private static readonly TimeSpan Turn = TimeSpan.FromSeconds(1);

    /// <summary>The last commit gets the time of a failover, so that an outage does not use up the host's shutdown.</summary>
    private static readonly TimeSpan LeaveLimit = TimeSpan.FromSeconds(8);

    private readonly Holdups _holdups = new(runs, options);

    private TimeProvider Time => runs.Client.Time;

    /// <summary>Ends by cancellation.</summary>
    public async Task RunAsync()
    {
        var letters = new LetterWriter(runs.Client, runs.Group);
        await using (letters.ConfigureAwait(false))
        {
            var backoff = new Backoff(250, 10_000);
            for (long attempt = 1; ; attempt++)
            {
                try
                {
                    await ConsumeAsync(letters).ConfigureAwait(false);
                }
#pragma warning disable CA1031 // A missing topic or permission can be added while the consumer waits.
                catch (Exception failure) when (!shutdown.Draining.IsCancellationRequested)
#pragma warning restore CA1031
                {
                    if (
                        attempt > QuietAttempts
                        && runs.Problems.Report(this, $"The consumer of group '{runs.Group}' cannot read: {failure.Message}")
                    )
                    {
                        ClientLog.RecordsNotRead(runs.Logger, runs.Group, failure.Message);
                    }
                }
                await backoff.WaitAsync(Time, shutdown.Draining).ConfigureAwait(false);
            }
        }
    }

    private async Task ConsumeAsync(LetterWriter letters)
    {
        // A group would wait silently for a topic whose name is mistyped.
        await runs.Client.Topics.RequireAsync(runs.Topic, shutdown.Draining).ConfigureAwait(false);
        var link = new HandlerLink(runs, _holdups);
        Consumer consumer = runs.Client.CreateConsumer(
            new()
            {
                GroupId = runs.Group,
                Topics = [runs.Topic],
                OffsetReset = options.OffsetReset,
                Isolation = IsolationLevel.ReadCommitted,
                CommitIntervalMs = 1_000,
                // Waiting partitions keep their two fetches, and would use up a shared limit. So the fetches are small instead.
                FetchBytes = 128 * 1024,
                PrefetchBytes = long.MaxValue,
                Handler = link,
            }
        );
        using var ended = new CancellationTokenSource();
        try
        {
            link.SubscribeAsync(ended.Token).Ignore();
            while (true)
            {
                await WatchAsync(Background.Run(() => ReadAsync(consumer, letters))).ConfigureAwait(false);
            }
        }
        finally
        {
            await ended.CancelAsync().ConfigureAwait(false);
            await consumer
                .DisposeAsync()
                .AsTask()
                .WaitOrAbandonAsync(LeaveLimit, Time, CancellationToken.None)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    // Throws the reader's failure, or returns when a handler has kept the reader, even by blocking its thread. Another then takes over.
    private async Task WatchAsync(Task reading)
    {
        while (!reading.IsCompleted)
        {
            await reading.WaitAsync(_holdups.Tick, Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!reading.IsCompleted && _holdups.TryAbandon(abandoned))
            {
                return;
            }
        }
        await reading.ConfigureAwait(false);
    }

    // Returns only if the member has gone on without this reader.
    private async Task ReadAsync(Consumer consumer, LetterWriter letters)
    {
        while (await TryReadTurnAsync(consumer, letters).ConfigureAwait(false))
        {
            runs.Problems.Clear(this);
        }
    }

    private async Task<bool> TryReadTurnAsync(Consumer consumer, LetterWriter letters)
    {
        using var timer = new CancellationTokenSource(Turn, Time);
        using var turn = CancellationTokenSource.CreateLinkedTokenSource(timer.Token, shutdown.Draining);
        try
        {
            // The group revokes the partitions of a deleted topic without an error.
            if (consumer.Partitions.All(position => position.Partition.Topic != runs.Topic))
            {
                await runs.Client.Topics.RequireAsync(runs.Topic, turn.Token).ConfigureAwait(false);
            }
            while (true)
            {
                using HeldFetch fetch = await consumer.TakeAsync(turn.Token).ConfigureAwait(false)
                    ?? throw new ObjectDisposedException(nameof(Consumer));
                if (!await TryReadFetchAsync(consumer, fetch, letters, turn.Token).ConfigureAwait(false))
                {
                    return false;
                }
            }
        }
        catch (OperationCanceledException) when (!shutdown.Draining.IsCancellationRequested)
        {
            // The turn is over, or its partition waits.
            return true;
        }
    }

    // Throws to leave the position at the current record.
    private async Task<bool> TryReadFetchAsync(Consumer consumer, HeldFetch fetch, LetterWriter letters, CancellationToken turn)
    {
        PartitionCursor cursor = fetch.Cursor;
        // The records share it, because linking one for each would cost more than a simple handler. Its cancellation ends the loop.
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cursor.GivenUp, shutdown.Aborting);
        for (bool isFirst = true; fetch.MoveNext(out ConsumedRecord read); isFirst = false)
        {
            // The turn's token learns of a shutdown only later, on another thread.
            shutdown.Draining.ThrowIfCancellationRequested();
            if (consumer.MayHaveExpired)
            {
                // The lease's timer is about to take the partition. Until then, every turn would get this record again at once.
                await Task.Delay(Timeout.InfiniteTimeSpan, Time, stop.Token).WaitAsync(turn).ConfigureAwait(false);
            }
            // A cursor keeps its fetch, so after a failure it begins with the same record.
            Offset? skipped = isFirst ? _holdups.FindSkipped(cursor) : null;
            if (skipped is not null)
            {
                // If it is an earlier record, which another member has handled, the skip only ends the wait for its handler here.
                abandoned.TryRemove(cursor.Partition, out _);
                _holdups.Forget(cursor);
            }
            if (skipped == read.Offset)
            {
                _holdups.LogSkip(cursor, read.Offset);
            }
            else if (Unwrap(read) is { } record)
            {
                Attempt? attempt = (isFirst ? TakeAbandoned(cursor, read.Offset) : null)
                    ?? await TryCallAsync(new(fetch, read.Offset, stop), record).ConfigureAwait(false);
                if (attempt is null)
                {
                    return false;
                }
                if (attempt.Failure is not null)
                {
                    await ApplyPolicyAsync(attempt, record, letters).ConfigureAwait(false);
                }
            }
            _holdups.Forget(cursor);
            fetch.Advance();
            fetch.MarkProcessed();
            turn.ThrowIfCancellationRequested();
            stop.Token.ThrowIfCancellationRequested();
        }
        return true;
    }

    // A letter that was put back is handled as the record that failed. Anything else in that topic is not for the handler.
    private ConsumedRecord? Unwrap(in ConsumedRecord read) =>
        read.Partition.Topic == runs.Topic ? read
        : new DeadLetter(read.AsSlice()) is { Original.Partition: var from } letter
        && letter.Group == runs.Group
        && from.Topic == runs.Topic
            ? new(from, letter.AsOriginal())
        : null;

    // Returns the attempt at this record that has ended after the member gave it up. Throws while one in the partition still runs.
    private Attempt? TakeAbandoned(PartitionCursor cursor, Offset offset)
    {
        if (abandoned.GetValueOrDefault(cursor.Partition) is { HasEnded: false } running)
        {
            const string Reason = "The handler has ignored its cancellation, and still runs. Restart the app, or skip the record.";
            _holdups.Postpone(cursor, running.Offset, new TimeoutException(Reason), TimeSpan.Zero);
            throw new OperationCanceledException();
        }
        return abandoned.TryRemove(cursor.Partition, out Attempt? ended) && ended.Fetch.Cursor == cursor && ended.Offset == offset
            ? ended
            : null;
    }

    // Returns null if the member has gone on without this reader.
    private async ValueTask<Attempt?> TryCallAsync(Attempt attempt, ConsumedRecord record)
    {
        _holdups.Begin(attempt);
        Exception? failure = await runs.TryAsync(record, handler => call(handler, record, attempt)).ConfigureAwait(false);
        if (_holdups.TryEnd(attempt, failure))
        {
            return attempt;
        }
        attempt.Fetch.Cursor.Resume();
        return null;
    }

    // Throws if the record is to be tried again.
    private async Task ApplyPolicyAsync(Attempt attempt, ConsumedRecord record, LetterWriter letters)
    {
        (PartitionCursor cursor, Offset offset, Exception failure) = (attempt.Fetch.Cursor, attempt.Offset, attempt.Failure!);
        if (_holdups.FindSkipped(cursor) == offset)
        {
            _holdups.LogSkip(cursor, offset);
            return;
        }
        // The shutdown or the partition's loss may be the cause, so the record's next owner decides.
        cursor.GivenUp.ThrowIfCancellationRequested();
        shutdown.Draining.ThrowIfCancellationRequested();
        if (await TryGiveUpAsync(record, _holdups.CountFailure(cursor, offset), failure, letters).ConfigureAwait(false) is { } obstacle)
        {
            // After an attempt that has used up its limit, the other partitions get as much time.
            _holdups.Postpone(cursor, offset, obstacle, attempt.Exceeded ?? TimeSpan.Zero);
            throw new OperationCanceledException();
        }
    }

    // Returns why the record must be tried again, or null.
    private async Task<Exception?> TryGiveUpAsync(ConsumedRecord record, int attempts, Exception failure, LetterWriter letters)
    {
        if (options.OnFailure == FailurePolicy.Retry || (attempts < options.Attempts && !HandlerRuns.IsUnreadable(record, failure)))
        {
            return failure;
        }
        string fate = "skipped";
        if (options.OnFailure == FailurePolicy.DeadLetter)
        {
            try
            {
                await letters.WriteAsync(record, attempts, HandlerProblems.ReasonOf(failure), shutdown.Aborting).ConfigureAwait(false);
                fate = $"written to {LetterTopics.Dead(runs.Group)}";
            }
            catch (StreamCoordException refusal)
            {
                return new StreamCoordException(refusal.Code, $"Its dead letter cannot be written. {refusal.Detail}", failure);
            }
        }
        ClientLog.RecordGivenUp(runs.Logger, record.Partition, record.Offset, fate, failure);
        return null;
    }
}
