using StreamCoord.Groups;

namespace StreamCoord.Gateway.Http.V2;

/// <summary>The committed offsets of a consumer's group. Thread-safe.</summary>
internal sealed class OffsetStore(IConsumerGroupGrain group, ConsumerState state)
{
    /// <summary>The member id and generation used for commits.</summary>
    public GroupMember Member { get; set; } = GroupMember.None;

    /// <summary>Where the consumer starts in topics for which the group has no offsets, until that is committed.</summary>
    public IReadOnlyList<OffsetToCommit> Starts { get; set; } = [];

    /// <summary>
    /// A start at the end must be committed before any record is delivered, or the partition's next owner would start at a later end.
    /// Returns false if the group has not accepted it yet: one with members accepts commits only from them.
    /// </summary>
    public async Task<bool> TryCommitStartsAsync()
    {
        try
        {
            IReadOnlyList<FetchedOffset> known = Starts.Count == 0 ? [] : await FetchAsync([.. Starts.Select(start => start.Partition)]);
            HashSet<string> begun = [.. known.Where(each => each.Offset != Offset.None).Select(each => each.Partition.Topic)];
            await CommitAsync([.. Starts.Where(start => !begun.Contains(start.Partition.Topic))]);
            Starts = [];
            return true;
        }
        catch (Exception exception) when (FailureTranslation.Expected(exception) is not null)
        {
            return false;
        }
    }

    /// <summary>Commits all positions that are not committed; durable when this returns.</summary>
    /// <exception cref="RequestException">The group rejected the commit.</exception>
    public Task CommitAllAsync() => CommitAsync(state.Uncommitted);

    /// <summary>Commits offsets; durable when this returns.</summary>
    /// <exception cref="RequestException">The group rejected the commit.</exception>
    public async Task CommitAsync(IReadOnlyList<OffsetToCommit> offsets)
    {
        if (offsets.Count == 0)
        {
            return;
        }
        GroupMember member = Member;
        OffsetsReply reply = await group.CommitOffsets(new CommitOffsetsRequest(member.GenerationId, member.MemberId, null, -1, offsets));
        ThrowIfFailed(reply.Error, reply.Message);
        // The position in a deleted topic is gone with that topic.
        foreach (PartitionOutcome outcome in reply.Partitions.Where(outcome => outcome.Error != ErrorCode.UnknownTopicId))
        {
            ThrowIfFailed(
                outcome.Error,
                outcome.Error == ErrorCode.UnknownTopicOrPartition ? $"There is no partition {outcome.Partition}." : null
            );
        }
        state.Committed(offsets);
    }

    /// <summary>
    /// Commits all positions, best effort. If the group rejects the commit, the records may be redelivered to another consumer.
    /// </summary>
    public async Task TryCommitAllAsync()
    {
        try
        {
            await CommitAllAsync();
        }
        catch (Exception exception) when (FailureTranslation.Expected(exception) is not null)
        {
            // The positions stay uncommitted, and are committed the next time.
        }
    }

    /// <summary>Fetches the committed offsets of partitions.</summary>
    public async Task<IReadOnlyList<FetchedOffset>> FetchAsync(IReadOnlyList<TopicPartition> partitions)
    {
        FetchOffsetsReply reply = await group.FetchOffsets(partitions);
        ThrowIfFailed(reply.Error, reply.Message);
        return reply.Offsets;
    }

    private static void ThrowIfFailed(ErrorCode error, string? message)
    {
        if (error != ErrorCode.None)
        {
            RequestException.Throw(V2Errors.Of(error, message));
        }
    }
}
