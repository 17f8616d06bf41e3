using StreamCoord.Client.Calls;
using StreamCoord.Groups;
using StreamCoord.Partitions;

namespace StreamCoord.Client.Consuming;

/// <summary>The committed offsets of a consumer's group. Safe for concurrent use.</summary>
internal sealed class GroupOffsets(string groupId, GrainCalls calls, IsolationLevel isolation) : IDisposable
{
    private const int StaleAttemptsMax = 50;

    // Serializes commits.
    private readonly SemaphoreSlim _gate = new(1, 1);

    // Guarded by _gate.
    private readonly CommitSender _sender = new(calls.NewId);

    // Replaced by the heartbeat loop. Accessed with Volatile.
    private ConsumerGroupMetadata _member = new(groupId);

    /// <summary>The consumer's current identity in the group.</summary>
    public ConsumerGroupMetadata Member
    {
        get => Volatile.Read(ref _member);
        set => Volatile.Write(ref _member, value);
    }

    /// <summary>Commits offsets durably. Commits are serialized so that an older one cannot overwrite a newer one.</summary>
    /// <param name="choose">Selects the offsets, after earlier commits have completed.</param>
    /// <param name="cancellationToken">Cancels the wait. The offsets may still be committed.</param>
    /// <returns>The committed offsets.</returns>
    /// <exception cref="StreamCoordException">The commit was rejected for at least one partition.</exception>
    public async Task<IReadOnlyList<OffsetToCommit>> CommitAsync(
        Func<IReadOnlyList<OffsetToCommit>> choose,
        CancellationToken cancellationToken
    )
    {
        await _gate.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            IReadOnlyList<OffsetToCommit> offsets = choose();
            await CommitAsync(offsets, cancellationToken).ConfigureAwait(false);
            return offsets;
        }
        finally
        {
            _gate.Release();
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _gate.Dispose();

    /// <summary>The committed offsets of partitions; <see cref="Offset.None"/> where nothing is committed.</summary>
    public async Task<IReadOnlyList<FetchedOffset>> FetchAsync(
        IReadOnlyList<TopicPartition> partitions,
        CancellationToken cancellationToken
    )
    {
        FetchOffsetsReply reply = await calls
            .AskAsync(
                grains =>
                    grains
                        .GetGrain<IConsumerGroupGrain>(groupId)
                        .FetchOffsets(partitions, member: null, isStable: isolation == IsolationLevel.ReadCommitted),
                found =>
                    found.Error != ErrorCode.None
                        ? found.Error
                        : found.Offsets.FirstOrDefault(offset => offset.Error != ErrorCode.None)?.Error ?? ErrorCode.None,
                cancellationToken
            )
            .ConfigureAwait(false);
        GrainCalls.Require(reply.Error, reply.Message);
        foreach (FetchedOffset offset in reply.Offsets)
        {
            GrainCalls.Require(offset.Error, $"The committed offset of {offset.Partition} is currently unavailable.");
        }
        return reply.Offsets;
    }

    private async Task CommitAsync(IReadOnlyList<OffsetToCommit> offsets, CancellationToken cancellationToken)
    {
        if (offsets.Count == 0)
        {
            return;
        }
        var backoff = new Backoff(10, 200);
        for (int attempt = 1; ; attempt++)
        {
            OffsetsReply reply = await SendAsync(Member, offsets, cancellationToken).ConfigureAwait(false);
            if (reply.Error is ErrorCode.StaleMemberEpoch or ChangeTickets.Refusal && attempt < StaleAttemptsMax)
            {
                // The in-flight heartbeat will return the new epoch, or the next attempt registers with the new coordinator.
                await backoff.WaitAsync(calls.Time, cancellationToken).ConfigureAwait(false);
                continue;
            }
            GrainCalls.Require(reply.Error, $"Group '{groupId}' rejected the offset commit. {reply.Message}");
            // The position in a deleted topic is gone with that topic.
            foreach (PartitionOutcome outcome in reply.Partitions.Where(outcome => outcome.Error != ErrorCode.UnknownTopicId))
            {
                GrainCalls.Require(outcome.Error, $"Group '{groupId}' rejected the offset commit for {outcome.Partition}.");
            }
            return;
        }
    }

    private Task<OffsetsReply> SendAsync(ConsumerGroupMetadata member, IReadOnlyList<OffsetToCommit> offsets, CancellationToken stop)
    {
        var request = new CommitOffsetsRequest(member.GenerationId, member.MemberId, member.InstanceId, -1, offsets);
        return _sender.SendAsync(
            () => calls.Grains.GetGrain<IConsumerGroupGrain>(groupId).CommitOffsets(request),
            attempt => calls.AskAsync(_ => attempt(), found => found.Error, stop)
        );
    }
}
