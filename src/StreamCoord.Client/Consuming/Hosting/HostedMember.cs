using System.Runtime.CompilerServices;
using StreamCoord.Client.Handling;
using StreamCoord.Partitions;

namespace StreamCoord.Client.Consuming;

/// <summary>One group member of a hosted consumer. It handles one record at a time. Runs once.</summary>
/// <remarks>
/// The position passes a record only after its handler has returned or the policy has given it up. Until then the record's partition is
/// paused between the attempts, so it holds up neither the other partitions nor a rebalance.
/// </remarks>
internal sealed class HostedMember(
    HandlerRuns runs,
    HostedConsumerOptions options,
    Func<object, ConsumedRecord, CancellationToken, Task> call,
    Shutdown shutdown
)
{
    /// <summary>An app often creates its topic just after it has started.</summary>
    private const int QuietAttempts = 3;

    /// <summary>How long a partition's fetch is handled before the other partitions get their turn.</summary>
    private static readonly TimeSpan Turn = TimeSpan.FromSeconds(1);

    /// <summary>The last commit gets the time of a failover, so that an outage does not use up the host's shutdown.</summary>
    private static readonly TimeSpan LeaveLimit = TimeSpan.FromSeconds(8);

    // The record at which each partition waits. A partition that is assigned again has a new cursor.
    private readonly ConditionalWeakTable<PartitionCursor, Failing> _failing = [];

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
            }
        );
        try
        {
            while (true)
            {
                await ReadTurnAsync(consumer, letters).ConfigureAwait(false);
                runs.Problems.Clear(this);
            }
        }
        finally
        {
            await consumer.DisposeAsync().AsTask().WaitAsync(LeaveLimit, Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task ReadTurnAsync(Consumer consumer, LetterWriter letters)
    {
        using var timer = new CancellationTokenSource(Turn, Time);
        using var turn = CancellationTokenSource.CreateLinkedTokenSource(timer.Token, shutdown.Draining);
        try
        {
            // The group revokes the partitions of a deleted topic without an error.
            await (consumer.Partitions is [] ? runs.Client.Topics.RequireAsync(runs.Topic, turn.Token) : Task.CompletedTask).ConfigureAwait(
                false
            );
            await consumer
                .ConvertAsync((cursor, record, _) => HandleAsync(consumer, cursor, record, letters), turn.Token)
                .LongCountAsync(turn.Token)
                .ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!shutdown.Draining.IsCancellationRequested)
        {
            // The turn is over, or its partition waits.
        }
    }

    // Throws to leave the position at the record.
    private async ValueTask<bool> HandleAsync(Consumer consumer, PartitionCursor cursor, ConsumedRecord record, LetterWriter letters)
    {
        // The turn's token learns of a shutdown only later, on another thread.
        shutdown.Draining.ThrowIfCancellationRequested();
        if (consumer.MayHaveExpired)
        {
            throw new OperationCanceledException();
        }
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cursor.GivenUp, shutdown.Aborting);
        // A cursor keeps its fetch, so after a failure it returns the same record.
        _failing.TryGetValue(cursor, out Failing? failing);
        if (await runs.TryAsync(record, handler => call(handler, record, stop.Token)).ConfigureAwait(false) is { } failure)
        {
            // The shutdown or the partition's loss may be the cause, so the record's next owner decides.
            cursor.GivenUp.ThrowIfCancellationRequested();
            shutdown.Draining.ThrowIfCancellationRequested();
            failing ??= _failing.GetOrAdd(
                cursor,
                new Failing(record.Offset, new((int)options.RetryDelay.TotalMilliseconds, HostedConsumerOptions.RetryDelayMsMax))
            );
            if (await TryGiveUpAsync(record, ++failing.Attempts, failure, letters).ConfigureAwait(false) is { } obstacle)
            {
                Postpone(cursor, failing, obstacle);
                throw new OperationCanceledException();
            }
        }
        Forget(cursor, failing);
        return true;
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
                fate = $"written to {LetterWriter.TopicOf(runs.Group)}";
            }
            catch (StreamCoordException refusal)
            {
                return new StreamCoordException(refusal.Code, $"Its dead letter cannot be written. {refusal.Detail}", failure);
            }
        }
        ClientLog.RecordGivenUp(runs.Logger, record.Partition, record.Offset, fate, failure);
        return null;
    }

    private void Postpone(PartitionCursor cursor, Failing failing, Exception failure)
    {
        ClientLog.RecordFailed(runs.Logger, cursor.Partition, failing.Offset, failing.Attempts, failure);
        runs.Problems.Report(
            failing,
            $"Group '{runs.Group}' waits at offset {failing.Offset} of {cursor.Partition}: {HandlerProblems.ReasonOf(failure)}"
        );
        // Registered after the report, so that it also runs if the partition was revoked before.
        failing.Revocation.Unregister();
        failing.Revocation = cursor.Stopped.Register(() => runs.Problems.Clear(failing));
        cursor.Pause();
        ResumeAsync().Ignore();

        async Task ResumeAsync()
        {
            await failing.Backoff.WaitAsync(Time, cursor.Stopped).ConfigureAwait(false);
            cursor.Resume();
        }
    }

    private void Forget(PartitionCursor cursor, Failing? failing)
    {
        if (failing is not null)
        {
            _failing.Remove(cursor);
            failing.Revocation.Unregister();
            runs.Problems.Clear(failing);
        }
    }

    private sealed class Failing(Offset offset, Backoff backoff)
    {
        public Offset Offset => offset;

        public Backoff Backoff => backoff;

        public int Attempts { get; set; }

        public CancellationTokenRegistration Revocation { get; set; }
    }
}
