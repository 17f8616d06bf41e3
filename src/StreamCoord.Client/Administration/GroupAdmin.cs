using StreamCoord.Client.Calls;
using StreamCoord.Groups;
using StreamCoord.Topics;

namespace StreamCoord.Client;

/// <summary>
/// Lists, describes and deletes consumer groups of both protocols, and changes their offsets. A completed change is durable. Safe for
/// concurrent use.
/// </summary>
public sealed class GroupAdmin
{
    private readonly GrainCalls _calls;

    internal GroupAdmin(GrainCalls calls) => _calls = calls;

    /// <summary>Lists all groups, in ordinal order of their ids.</summary>
    /// <exception cref="StreamCoordException">A coordinator is unavailable.</exception>
    public async Task<IReadOnlyList<GroupListing>> ListAsync(CancellationToken cancellationToken = default)
    {
        ListGroupsReply reply = await _calls
            .AskAsync(grains => grains.GetGrain<IGroupCatalogueGrain>(0).List(), found => found.Error, cancellationToken)
            .ConfigureAwait(false);
        GrainCalls.Require(reply.Error, reply.Message);
        return [.. reply.Groups.OrderBy(group => group.GroupId, StringComparer.Ordinal)];
    }

    /// <summary>
    /// Describes a group that uses the KIP-848 protocol, as this library's consumers do. Returns null if there is no such group.
    /// </summary>
    public async Task<ConsumerGroupDescription?> FindAsync(string groupId, CancellationToken cancellationToken = default)
    {
        ConsumerGroupDescription reply = await AskAsync(
                groupId,
                group => group.DescribeConsumers(),
                found => found.Error,
                cancellationToken
            )
            .ConfigureAwait(false);
        if (reply.Error == ErrorCode.GroupIdNotFound)
        {
            return null;
        }
        GrainCalls.Require(reply.Error, reply.Message);
        return reply;
    }

    /// <summary>Describes a group that uses the classic protocol or only commits offsets. Returns null if there is no such group.</summary>
    public async Task<GroupDescription?> FindClassicAsync(string groupId, CancellationToken cancellationToken = default)
    {
        GroupDescription reply = await AskAsync(groupId, group => group.Describe(), found => found.Error, cancellationToken)
            .ConfigureAwait(false);
        if (reply.Error == ErrorCode.GroupIdNotFound)
        {
            return null;
        }
        GrainCalls.Require(reply.Error, reply.Message);
        return reply;
    }

    /// <summary>Lists a group's committed offsets for all partitions.</summary>
    public async Task<IReadOnlyList<FetchedOffset>> ListOffsetsAsync(string groupId, CancellationToken cancellationToken = default)
    {
        FetchOffsetsReply reply = await AskAsync(groupId, group => group.FetchOffsets(null), found => found.Error, cancellationToken)
            .ConfigureAwait(false);
        GrainCalls.Require(reply.Error, reply.Message);
        return reply.Offsets;
    }

    /// <summary>Commits offsets for an empty group. Its consumers will start at these offsets.</summary>
    /// <remarks>The offsets may be from another topic of that name, such as the source of a mirror.</remarks>
    /// <exception cref="StreamCoordException">The group has members, or a partition does not exist.</exception>
    public Task SetOffsetsAsync(string groupId, IReadOnlyList<OffsetToCommit> offsets, CancellationToken cancellationToken = default) =>
        ChangeOffsetsAsync(
            groupId,
            group =>
                group.CommitOffsets(
                    new CommitOffsetsRequest(
                        CommitOffsetsRequest.NoGeneration,
                        "",
                        null,
                        -1,
                        [.. offsets.Select(offset => offset with { TopicId = null })]
                    )
                    {
                        IsReset = true,
                    }
                ),
            cancellationToken
        );

    /// <summary>Deletes committed offsets of topics that the group does not subscribe to.</summary>
    /// <exception cref="StreamCoordException">The group subscribes to one of the topics, or there is no such group.</exception>
    public Task DeleteOffsetsAsync(
        string groupId,
        IReadOnlyList<TopicPartition> partitions,
        CancellationToken cancellationToken = default
    ) => ChangeOffsetsAsync(groupId, group => group.DeleteOffsets(partitions), cancellationToken);

    /// <summary>Changes the configuration of a group, which need not exist. A null value restores the default.</summary>
    /// <exception cref="StreamCoordException">A name or value is invalid.</exception>
    public async Task AlterConfigsAsync(string groupId, IReadOnlyList<ConfigChange> changes, CancellationToken cancellationToken = default)
    {
        IGroupConfigGrain group = _calls.Grains.GetGrain<IGroupConfigGrain>(groupId);
        GroupConfigReply reply = await _calls
            .ChangeAsync<GroupConfigReply>(ask => GroupChanges.AlterAsync(group, changes, ask), found => found.Error, cancellationToken)
            .ConfigureAwait(false);
        GrainCalls.Require(reply.Error, reply.Message);
    }

    /// <summary>Deletes an empty group and its offsets. Returns false if the group does not exist.</summary>
    /// <exception cref="StreamCoordException">The group has members.</exception>
    public async Task<bool> DeleteAsync(string groupId, CancellationToken cancellationToken = default)
    {
        IConsumerGroupGrain group = _calls.Grains.GetGrain<IConsumerGroupGrain>(groupId);
        GroupReply reply = await _calls
            .ChangeAsync<GroupReply>(ask => GroupChanges.SendAsync(group.Delete, ask), found => found.Error, cancellationToken)
            .ConfigureAwait(false);
        if (reply.Error == ErrorCode.GroupIdNotFound)
        {
            return false;
        }
        GrainCalls.Require(reply.Error, reply.Message);
        return true;
    }

    private async Task ChangeOffsetsAsync(
        string groupId,
        Func<IConsumerGroupGrain, Task<OffsetsReply>> call,
        CancellationToken cancellationToken
    )
    {
        IConsumerGroupGrain group = _calls.Grains.GetGrain<IConsumerGroupGrain>(groupId);
        OffsetsReply reply = await _calls
            .ChangeAsync<OffsetsReply>(ask => GroupChanges.SendAsync(() => call(group), ask), found => found.Error, cancellationToken)
            .ConfigureAwait(false);
        GrainCalls.Require(reply.Error, reply.Message);
        foreach (PartitionOutcome outcome in reply.Partitions)
        {
            GrainCalls.Require(outcome.Error, $"Group '{groupId}' rejected the offset change for {outcome.Partition}.");
        }
    }

    private Task<T> AskAsync<T>(
        string groupId,
        Func<IConsumerGroupGrain, Task<T>> call,
        Func<T, ErrorCode> errorOf,
        CancellationToken cancellationToken
    ) => _calls.AskAsync(grains => call(grains.GetGrain<IConsumerGroupGrain>(groupId)), errorOf, cancellationToken);
}
