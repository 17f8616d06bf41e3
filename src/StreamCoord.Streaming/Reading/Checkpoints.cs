using StreamCoord.Groups;
using StreamCoord.Partitions;
using StreamCoord.Streaming.Adapters;
using StreamCoord.Streaming.Diagnostics;

namespace StreamCoord.Streaming.Reading;

/// <summary>
/// Stores one partition's delivery position as a committed offset of the provider's group, and finds where to start. Commits the position
/// from one interval earlier, so that recent subscribers are accounted for. One per queue.
/// </summary>
internal sealed class Checkpoints(ProviderContext context, TopicPartition partition, Backlog backlog)
{
    private Task _committing = Task.CompletedTask;
    private Offset _seen = Offset.None;

    // Starts without a position, so that every queue commits once and the cluster learns the provider's partition count.
    private Offset _committed = Offset.None;
    private LeaderEpoch _epoch = LeaderEpoch.Unknown;

    /// <summary>Completes when the next checkpoint is due.</summary>
    public Task Due { get; private set; } = Task.CompletedTask;

    /// <summary>Commits in the background if a checkpoint is due.</summary>
    public void CommitIfDue(LogTail tail)
    {
        if (!Due.IsCompleted)
        {
            return;
        }
        Due = Task.Delay(TimeSpan.FromMilliseconds(context.Options.CheckpointIntervalMs), context.Time);
        if (_committing.IsCompleted && _seen != Offset.None && _seen != _committed)
        {
            _committing = CommitAsync(tail, _seen, CancellationToken.None);
        }
        _seen = backlog.Checkpoint();
    }

    /// <summary>Commits the final checkpoint at shutdown.</summary>
    public async Task CommitLastAsync(LogTail tail, Offset delivered, TimeSpan timeout)
    {
        using var late = new CancellationTokenSource(timeout, context.Time);
        await _committing
            .WaitAsync(late.Token)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        if (delivered != _committed)
        {
            await CommitAsync(tail, delivered, late.Token);
        }
    }

    /// <summary>Returns the committed offset or, if there is none, the configured start.</summary>
    /// <exception cref="StreamCoordException">The offset cannot be determined now.</exception>
    public async Task<Offset> FindStartAsync(CancellationToken cancellationToken)
    {
        IReadOnlyList<FetchedOffset> offsets = await context.Client.Groups.ListOffsetsAsync(context.GroupId, cancellationToken);
        if (offsets.FirstOrDefault(offset => offset.Partition == partition) is { Offset: var committed } found && committed != Offset.None)
        {
            (_seen, _epoch) = (committed, found.LeaderEpoch);
            return committed;
        }
        return await context.Client.Topics.FindOffsetAsync(
            partition,
            context.Options.Start == OffsetReset.Earliest ? OffsetTimestamps.Earliest : OffsetTimestamps.Latest,
            IsolationLevel.ReadCommitted,
            cancellationToken
        );
    }

    /// <summary>Returns the offset at which to resume after a failure; the same offset if the failure may be transient.</summary>
    /// <param name="failure">The read failure.</param>
    /// <param name="epoch">The epoch of the last record that was read.</param>
    /// <param name="next">The offset that cannot be read.</param>
    /// <param name="cancellationToken">Cancels the operation.</param>
    /// <exception cref="StreamCoordException">The offset cannot be determined now.</exception>
    public async Task<Offset> FindResumeAsync(
        StreamCoordException failure,
        LeaderEpoch epoch,
        Offset next,
        CancellationToken cancellationToken
    ) =>
        failure switch
        {
            DamagedRecordsException damage => Offset.Max(damage.SkipTo, next),
            OffsetGoneException gone when gone.LogStart > next => gone.LogStart,
            OffsetGoneException gone => Offset.Max(
                gone.LogStart,
                await FindCutAsync(epoch == LeaderEpoch.Unknown ? _epoch : epoch, next, cancellationToken)
            ),
            _ => next,
        };

    // Finds the truncation point: the log diverges at the end offset of the last known leader epoch (KIP-320).
    private async Task<Offset> FindCutAsync(LeaderEpoch epoch, Offset next, CancellationToken cancellationToken) =>
        epoch == LeaderEpoch.Unknown
            ? Offset.Zero
            : Offset.Min(next, await context.Client.Topics.FindEpochEndAsync(partition, epoch, cancellationToken));

    private async Task CommitAsync(LogTail tail, Offset delivered, CancellationToken cancellationToken)
    {
        try
        {
            var reading = new KeyedReading(context.Options.Topics[partition.Topic], Offset.None);
            await tail.CommitAsync(delivered, reading, cancellationToken);
            _committed = delivered;
        }
        catch (Exception failure) when (failure is StreamCoordException or OperationCanceledException or ObjectDisposedException)
        {
            // The next commit covers these events, or they are redelivered.
            StreamLog.CheckpointFailed(context.Logger, context.GroupId, partition, delivered, failure.Message);
        }
    }
}
