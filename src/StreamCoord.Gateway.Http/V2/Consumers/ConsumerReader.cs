using StreamCoord.Gateway.Http.Records;
using StreamCoord.Groups;
using StreamCoord.Memory;
using StreamCoord.Partitions;

namespace StreamCoord.Gateway.Http.V2;

/// <summary>Fetches a consumer's partitions from its current positions. One read at a time.</summary>
internal sealed class ConsumerReader(
    IGrainFactory grains,
    ConsumerConfig config,
    ConsumerState state,
    OffsetStore offsets,
    RequestMemory memory,
    TimeProvider time
)
{
    /// <summary>The maximum bytes per partition fetch. The first batch may exceed it.</summary>
    private const int PartitionBytesMax = 1024 * 1024;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(100);

    private readonly PartitionReads _reads = new(grains, time);
    private readonly MeteredReads _records = new(new PartitionReads(grains, time), memory);

    /// <summary>Long polls in flight, at most one per partition. A later read reuses them.</summary>
    private readonly Dictionary<TopicPartition, (Offset From, Task Task)> _waits = [];

    /// <summary>Waits until records are available or the timeout expires, and adds as many as fit.</summary>
    /// <param name="records">Receives the records.</param>
    /// <param name="timeout">How long to wait if no records are available.</param>
    /// <param name="changed">Returns a task that completes when the assignment may have changed.</param>
    /// <param name="problem">Returns the current membership error, or null.</param>
    /// <param name="stop">Cancels the read.</param>
    public async Task ReadAsync(
        ConsumedRecords records,
        TimeSpan timeout,
        Func<Task> changed,
        Func<GatewayError?> problem,
        CancellationToken stop
    )
    {
        long start = time.GetTimestamp();
        while (true)
        {
            Task change = changed();
            bool isWell = await TryBeginAsync(stop);
            IReadOnlyList<FetchPlan> plans = state.PlanFetches();
            isWell &= await FetchAsync(records, plans, stop);
            TimeSpan left = timeout - time.GetElapsedTime(start);
            if (records.Moves.Count > 0 && records.Count > 0)
            {
                return;
            }
            if (problem() is { IsRetriable: false } refusal)
            {
                RequestException.Throw(refusal);
            }
            if (left <= TimeSpan.Zero)
            {
                return;
            }
            await WaitAsync(isWell ? state.PlanFetches() : [], isWell || left < RetryDelay ? left : RetryDelay, change, stop);
        }
    }

    /// <summary>Initializes missing positions. Returns false if some are still unknown.</summary>
    private async Task<bool> TryBeginAsync(CancellationToken stop)
    {
        IReadOnlyList<TopicPartition> partitions = state.Unpositioned;
        if (partitions.Count == 0)
        {
            return true;
        }
        if (!await offsets.TryCommitStartsAsync().WaitAsync(stop))
        {
            return false;
        }
        bool isWell = true;
        foreach (FetchedOffset committed in await offsets.FetchAsync(partitions).WaitAsync(stop))
        {
            if (committed.Offset != Offset.None)
            {
                state.Begin(committed.Partition, committed.Offset, isCommitted: true);
            }
            else
            {
                isWell &= await TryResetAsync(committed.Partition, stop);
            }
        }
        return isWell;
    }

    private async Task<bool> TryResetAsync(TopicPartition partition, CancellationToken stop)
    {
        if (config.ResetTo == OffsetReset.None)
        {
            RequestException.Throw(
                V2Errors.IllegalState(
                    $"Undefined offset with no reset policy for partition {partition.Topic}-{partition.Partition}: "
                        + $"the committed offset is missing or out of range."
                )
            );
        }
        long where = config.ResetTo == OffsetReset.Earliest ? OffsetTimestamps.Earliest : OffsetTimestamps.Latest;
        OffsetReply reply = await _reads.FindOffsetAsync(partition, where, IsolationLevel.ReadCommitted, stop);
        if (reply.Error == ErrorCode.None)
        {
            state.Begin(partition, reply.Offset, isCommitted: false);
        }
        return reply.Error == ErrorCode.None;
    }

    /// <summary>Fetches available records without waiting. Returns false if any partition could not be read.</summary>
    private async Task<bool> FetchAsync(ConsumedRecords records, IReadOnlyList<FetchPlan> plans, CancellationToken stop)
    {
        bool isWell = true;
        foreach (FetchPlan plan in plans)
        {
            if (records.IsFull)
            {
                break;
            }
            using MeteredFetch fetch = await _records.FetchAsync(
                plan.Partition,
                new FetchRequest(plan.From, Math.Min(records.WantedBytes, PartitionBytesMax), 0, IsolationLevel.ReadCommitted),
                stop
            );
            isWell &= await TakeAsync(records, plan, fetch.Reply, stop);
        }
        return isWell;
    }

    private async Task<bool> TakeAsync(ConsumedRecords records, FetchPlan plan, FetchReply reply, CancellationToken stop)
    {
        bool isSameTopic = state.TryBind(plan, reply.TopicId);
        if (isSameTopic && ReadHistory.Of(reply) is { } current && current != plan.History)
        {
            IPartitionGrain leader = TopicLookup.Leader(grains, plan.Partition.Topic, plan.Partition.Partition);
            if (await (plan.History ?? current).ResumeAsync(leader, plan.From, reply, stop) is not { } resumed)
            {
                return false;
            }
            state.ChangeHistory(plan, current, resumed);
            if (resumed < plan.From)
            {
                return true;
            }
        }
        switch (isSameTopic ? reply.Error : ErrorCode.OffsetOutOfRange)
        {
            case ErrorCode.None:
                await records.PrepareAsync(plan, reply);
                records.Add(plan, reply, state.TryAdvance);
                return true;
            case ErrorCode.OffsetOutOfRange:
                state.Forget(plan);
                return await TryResetAsync(plan.Partition, stop);
            case ErrorCode.CorruptMessage when records.Count == 0:
                throw new RequestException(
                    GatewayErrors.Of(reply.Error, $"{reply.Message} Seek to offset {reply.SkipTo} to skip the corrupt data.")
                );
            default:
                return false;
        }
    }

    private async Task WaitAsync(IReadOnlyList<FetchPlan> plans, TimeSpan left, Task change, CancellationToken stop)
    {
        using var over = CancellationTokenSource.CreateLinkedTokenSource(stop);
        Task timeout = Task.Delay(left, time, over.Token);
        await Task.WhenAny([timeout, change, .. plans.Select(plan => WaitForRecordsAsync(plan, left))]);
        await over.CancelAsync();
        stop.ThrowIfCancellationRequested();
    }

    private Task WaitForRecordsAsync(FetchPlan plan, TimeSpan left)
    {
        if (_waits.TryGetValue(plan.Partition, out (Offset From, Task Task) wait) && wait.From == plan.From && !wait.Task.IsCompleted)
        {
            return wait.Task;
        }
        Task begun = PeekAsync(plan, (int)Math.Min(Math.Ceiling(left.TotalMilliseconds), FetchRequest.MaxWaitMsLimit));
        _waits[plan.Partition] = (plan.From, begun);
        return begun;
    }

    /// <summary>Completes when records are available. Ignores expected failures.</summary>
    private async Task PeekAsync(FetchPlan plan, int waitMs)
    {
        try
        {
            FetchReply reply = await TopicLookup
                .Leader(grains, plan.Partition.Topic, plan.Partition.Partition)
                .Fetch(new FetchRequest(plan.From, 1, waitMs, IsolationLevel.ReadCommitted));
            reply.Data.Dispose();
        }
        catch (Exception exception) when (FailureTranslation.Expected(exception) is not null)
        {
            // The next fetch reports the error.
        }
    }
}
