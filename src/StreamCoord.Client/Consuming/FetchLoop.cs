using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Logging;
using StreamCoord.Client.Calls;
using StreamCoord.Partitions;
using StreamCoord.Records;

namespace StreamCoord.Client.Consuming;

/// <summary>
/// Prefetches one partition from its cursor's start offset until the cursor is stopped. Transient errors are retried; any other error is
/// queued on the cursor and ends the loop. Safe for concurrent use.
/// </summary>
internal sealed class FetchLoop(ConsumerOptions options, GrainCalls calls, ILogger logger)
{
    private const int FirstBackoffMs = 20;
    private const int BackoffMsMax = 1_000;

    /// <summary>Reads until the cursor is stopped. Never fails.</summary>
    public async Task RunAsync(PartitionCursor cursor)
    {
        try
        {
            await ReadAsync(cursor).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (cursor.Stopped.IsCancellationRequested)
        {
            // The cursor was stopped.
        }
        catch (StreamCoordException failure)
        {
            cursor.Add(new Prefetched(RecordData.Empty, [], failure));
        }
#pragma warning disable CA1031 // Every exception must reach the reader, or it would wait forever.
        catch (Exception bug)
#pragma warning restore CA1031
        {
            cursor.Add(
                new Prefetched(
                    RecordData.Empty,
                    [],
                    new StreamCoordException(ErrorCode.UnknownServerError, $"Reading {cursor.Partition} failed: {bug.Message}", bug)
                )
            );
        }
    }

    private async Task ReadAsync(PartitionCursor cursor)
    {
        IPartitionGrain leader = calls.Grains.GetGrain<IPartitionGrain>(cursor.Partition.ToString());
        Offset from = cursor.Start == Offset.None ? await ResetAsync(cursor, Offset.None, Offset.None).ConfigureAwait(false) : cursor.Start;
        cursor.Begin(from);
        var backoff = new Backoff(FirstBackoffMs, BackoffMsMax);
        Offset resetTo = Offset.None;
        TopicId? topicId = null;
        LeaderEpoch epoch = cursor.Start == Offset.None ? LeaderEpoch.Unknown : cursor.StartEpoch;
        while (true)
        {
            await cursor.TakePlaceAsync().ConfigureAwait(false);
            FetchReply? reply = await TryFetchAsync(leader, from, cursor.Stopped).ConfigureAwait(false);
            if (reply?.TopicId is { } read && read != (topicId ??= read))
            {
                // The position is of a deleted topic, although the new one may have that offset too.
                reply.Data.Dispose();
                (topicId, epoch, reply) = (read, LeaderEpoch.Unknown, reply with { Error = ErrorCode.OffsetOutOfRange });
            }
            if (
                MayBeTruncated(reply, epoch)
                && await FindEpochEndAsync(cursor, epoch).ConfigureAwait(false) is { Value: >= 0 } kept
                && kept < from
            )
            {
                reply.Data.Dispose();
                cursor.ReturnPlace();
                resetTo =
                    options.OffsetReset != OffsetReset.None
                        ? kept
                        : throw new OffsetGoneException(cursor.Partition, from, reply.LogStartOffset);
                ClientLog.RecordsReplaced(logger, cursor.Partition, kept, from);
                (from, epoch) = (kept, LeaderEpoch.Unknown);
                continue;
            }
            if (reply is { Error: ErrorCode.None })
            {
                backoff = new Backoff(FirstBackoffMs, BackoffMsMax);
                cursor.HighWatermark = options.Isolation == IsolationLevel.ReadCommitted ? reply.LastStableOffset : reply.HighWatermark;
                epoch = LastEpochOf(reply, epoch == LeaderEpoch.Unknown ? reply.LeaderEpoch ?? epoch : epoch);
                Offset end = Take(cursor, reply, from, resetTo);
                (resetTo, from) = (end == from ? resetTo : Offset.None, end);
                continue;
            }
            cursor.ReturnPlace();
            switch (reply?.Error)
            {
                case ErrorCode.OffsetOutOfRange:
                    resetTo = await ResetAsync(cursor, from, reply.LogStartOffset).ConfigureAwait(false);
                    ClientLog.PositionReset(logger, cursor.Partition, from, resetTo);
                    (from, epoch) = (resetTo, LeaderEpoch.Unknown);
                    break;
                case ErrorCode.CorruptMessage:
                    throw new DamagedRecordsException(cursor.Partition, from, reply.SkipTo, reply.Message);
                case null or ErrorCode.UnknownTopicOrPartition when reply is null || options.IsMember:
                    // If the topic was deleted, the group will soon revoke its partitions.
                    await backoff.WaitAsync(calls.Time, cursor.Stopped).ConfigureAwait(false);
                    break;
                case { } error when error.IsRetriable():
                    await backoff.WaitAsync(calls.Time, cursor.Stopped).ConfigureAwait(false);
                    break;
                default:
                    throw new StreamCoordException(reply!.Error, $"{cursor.Partition} cannot be read. {reply.Message}");
            }
        }
    }

    private async ValueTask<FetchReply?> TryFetchAsync(IPartitionGrain leader, Offset from, CancellationToken stop)
    {
        calls.RequireServer();
        try
        {
            return await TransactionOutcomes
                .FetchAsync(new FetchRequest(from, options.FetchBytes, options.FetchWaitMs, options.Isolation), async request =>
                    await calls.AttemptAsync(leader.Fetch(request), options.FetchWaitMs, stop).ConfigureAwait(false)
                )
                .ConfigureAwait(false);
        }
        catch (Exception failure) when (GrainFailures.IsTransient(failure))
        {
            return null;
        }
    }

    // After an unclean election or a restore, other records can have the offsets that were read. They have another epoch (KIP-320).
    private static bool MayBeTruncated([NotNullWhen(true)] FetchReply? reply, LeaderEpoch read) =>
        read != LeaderEpoch.Unknown
        && (reply?.Error == ErrorCode.OffsetOutOfRange || (reply?.Error == ErrorCode.None && LastEpochOf(reply, read) != read));

    private static LeaderEpoch LastEpochOf(FetchReply reply, LeaderEpoch otherwise)
    {
        var batches = new BatchSequence(reply.Data.Bytes.Span);
        while (batches.MoveNext(out BatchHeader header, out _))
        {
            otherwise = header.LeaderEpoch;
        }
        return otherwise;
    }

    private static Offset Take(PartitionCursor cursor, FetchReply reply, Offset from, Offset resetTo)
    {
        Offset end = FetchedRecords.EndOf(reply.Data.Bytes.Span, from);
        if (end == from)
        {
            reply.Data.Dispose();
            cursor.ReturnPlace();
        }
        else
        {
            cursor.Add(
                new Prefetched(reply.Data, reply.Aborted)
                {
                    ResetTo = resetTo,
                    TopicId = reply.TopicId,
                    LastStable = reply.LastStableOffset,
                }
            );
        }
        return end;
    }

    private async Task<Offset> ResetAsync(PartitionCursor cursor, Offset wanted, Offset logStart)
    {
        if (options.OffsetReset == OffsetReset.None)
        {
            throw new OffsetGoneException(cursor.Partition, wanted, logStart);
        }
        return await FindAsync(
                cursor.Partition,
                wanted == Offset.None || options.ChosenReset is not null ? StartOf(options.OffsetReset) : OffsetTimestamps.Earliest,
                cursor.Stopped
            )
            .ConfigureAwait(false);
    }

    private static long StartOf(OffsetReset reset) => reset == OffsetReset.Earliest ? OffsetTimestamps.Earliest : OffsetTimestamps.Latest;

    /// <summary>Finds the offset for a timestamp or one of <see cref="OffsetTimestamps"/>. Waits indefinitely for a leader.</summary>
    public async Task<Offset> FindAsync(TopicPartition partition, long timestampMs, CancellationToken stop) =>
        (
            await AskAsync(
                    partition,
                    leader => leader.FindOffset(timestampMs, options.Isolation),
                    reply => (reply.Error, reply.Message),
                    stop
                )
                .ConfigureAwait(false)
        ).Offset;

    private async Task<Offset> FindEpochEndAsync(PartitionCursor cursor, LeaderEpoch epoch) =>
        (
            await AskAsync(
                    cursor.Partition,
                    leader => leader.FindEpochEnd(epoch, LeaderEpoch.Unknown),
                    reply => (reply.Error, reply.Message),
                    cursor.Stopped
                )
                .ConfigureAwait(false)
        ).EndOffset;

    private async Task<T> AskAsync<T>(
        TopicPartition partition,
        Func<IPartitionGrain, Task<T>> ask,
        Func<T, (ErrorCode Error, string? Message)> outcomeOf,
        CancellationToken stop
    )
    {
        while (true)
        {
            try
            {
                T reply = await calls
                    .AskAsync(grains => ask(grains.GetGrain<IPartitionGrain>(partition.ToString())), found => outcomeOf(found).Error, stop)
                    .ConfigureAwait(false);
                GrainCalls.Require(outcomeOf(reply).Error, outcomeOf(reply).Message);
                return reply;
            }
            catch (StreamCoordException failure)
                when (failure.IsRetriable || (options.IsMember && failure.Code == ErrorCode.UnknownTopicOrPartition))
            {
                // The leader may learn of a new topic later than the group. A deleted topic will soon be revoked.
                await Task.Delay(TimeSpan.FromMilliseconds(FirstBackoffMs), calls.Time, stop).ConfigureAwait(false);
            }
        }
    }
}
