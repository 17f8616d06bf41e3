using StreamCoord.Partitions;

namespace StreamCoord.Gateway.Kafka.Leading;

/// <summary>
/// Checks that this broker leads a partition, which all record requests except follower fetches require. Also validates the client's leader
/// epoch (KIP-320), because a client with a different epoch may have read truncated records. Thread-safe.
/// </summary>
internal sealed class PartitionLeaders(ILocalPartitions locals, ILocalFollowers followers, IGrainFactory grains, ClusterIdentity identity)
{
    private const int ConcurrentCallsMax = 128;

    /// <summary>
    /// Takes leadership if it is assigned to this broker. Returns <see cref="ErrorCode.None"/> if the partition is led here and readable,
    /// or an error such as <see cref="ErrorCode.NotLeaderOrFollower"/>.
    /// </summary>
    public ValueTask<ErrorCode> EnsureLedAsync(TopicPartition partition)
    {
        return locals.TryGetRange(partition) is not null ? new(ErrorCode.None)
            : IsLedElsewhere(partition) ? new(ErrorCode.NotLeaderOrFollower)
            : AskAsync(partition);
    }

    /// <summary>Takes leadership of the partitions that are not yet in use, several at a time. Errors are left to the next call.</summary>
    public async ValueTask PrepareAsync(IEnumerable<TopicPartition> partitions)
    {
        foreach (TopicPartition[] chunk in partitions.Where(partition => locals.TryGetRange(partition) is null).Chunk(ConcurrentCallsMax))
        {
            await Task.WhenAll(chunk.Select(partition => EnsureLedAsync(partition).AsTask()));
        }
    }

    /// <summary>
    /// Like <see cref="EnsureLedAsync"/>, but also checks the client's epoch, if given: <see cref="ErrorCode.FencedLeaderEpoch"/> if it is
    /// older, <see cref="ErrorCode.UnknownLeaderEpoch"/> if it is newer.
    /// </summary>
    public ValueTask<ErrorCode> CheckAsync(TopicPartition partition, int clientEpoch) =>
        locals.TryGetRange(partition) is { } range ? new(Compare(clientEpoch, range.Epoch)) : CheckSlowlyAsync(partition, clientEpoch);

    /// <summary>Like <see cref="CheckAsync"/>, but also accepts a local follower, comparing against the latest epoch known here.</summary>
    public ValueTask<ErrorCode> CheckAnyAsync(TopicPartition partition, int clientEpoch) =>
        locals.TryGetRange(partition) is null && followers.TryGetRange(partition) is { } range
            ? new(Compare(clientEpoch, range.Epoch))
            : CheckAsync(partition, clientEpoch);

    /// <summary>Asks the partition's leader where an epoch has ended.</summary>
    public async Task<EpochEndReply> FindEpochEndAsync(TopicPartition partition, LeaderEpoch epoch)
    {
        try
        {
            return await grains.GetGrain<IPartitionGrain>(partition.ToString()).FindEpochEnd(epoch, LeaderEpoch.Unknown);
        }
        catch (Exception failure) when (failure.IsUnavailable())
        {
            return new(ErrorCode.NotLeaderOrFollower, failure.Brief(), LeaderEpoch.Unknown, Offset.None);
        }
    }

    private static ErrorCode Compare(int clientEpoch, LeaderEpoch serving) =>
        clientEpoch < 0 || serving == LeaderEpoch.Unknown || clientEpoch == serving.Value ? ErrorCode.None
        : clientEpoch < serving.Value ? ErrorCode.FencedLeaderEpoch
        : ErrorCode.UnknownLeaderEpoch;

    private bool IsLedElsewhere(TopicPartition partition) => locals.FindLeader(partition) is { } leader && leader.Node != identity.NodeId;

    private async ValueTask<ErrorCode> CheckSlowlyAsync(TopicPartition partition, int clientEpoch)
    {
        ErrorCode error = await EnsureLedAsync(partition);
        return error == ErrorCode.None && locals.TryGetRange(partition) is { } range ? Compare(clientEpoch, range.Epoch) : error;
    }

    // The call makes the grain take leadership of a partition that is assigned here but not yet in use. If another broker leads, the grain
    // discovers that and forwards the call.
    private async ValueTask<ErrorCode> AskAsync(TopicPartition partition)
    {
        try
        {
            PartitionDescription description = await grains.GetGrain<IPartitionGrain>(partition.ToString()).Describe();
            return IsLedElsewhere(partition) ? ErrorCode.NotLeaderOrFollower : description.Error;
        }
        catch (Exception failure) when (failure.IsUnavailable())
        {
            return ErrorCode.NotLeaderOrFollower;
        }
    }
}
