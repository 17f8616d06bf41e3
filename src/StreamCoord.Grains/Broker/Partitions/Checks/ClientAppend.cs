using StreamCoord.Grains.Replicas;
using StreamCoord.Log;
using StreamCoord.Partitions;

namespace StreamCoord.Grains.Partitions.Checks;

/// <summary>An append on its way through the checks, with the topic's configuration at its arrival. Not thread-safe.</summary>
internal sealed record ClientAppend(string Topic, int Partition, PartitionLog Log, TopicSettings Config, AppendRequest Request)
{
    /// <summary>Set by a check whose verdict holds only in one leader epoch.</summary>
    public LeaderEpoch? OnlyEpoch { get; set; }

    /// <summary>See <see cref="AppendRequest.ConflictsElsewhere"/>. Set only together with <see cref="OnlyEpoch"/>.</summary>
    public IReadOnlyDictionary<int, AppendConflict>? ConflictsElsewhere { get; set; }

    /// <summary>Queues the batches in the log before it returns.</summary>
    public Task<AppendReply> EnterLogAsync() => OnlyEpoch is { } epoch ? AppendInEpochAsync(epoch) : Log.Appends.AppendInlineAsync(Request);

    private async Task<AppendReply> AppendInEpochAsync(LeaderEpoch epoch)
    {
        AppendReply reply = await Log
            .Appends.AppendInEpochAsync(Request with { ConflictsElsewhere = ConflictsElsewhere }, epoch)
            .ConfigureAwait(false);
        return reply.Error == ErrorCode.FencedLeaderEpoch
            ? AppendReply.Refused(ErrorCode.NotLeaderOrFollower, "The partition's leader epoch changed. Retry the request.")
            : reply;
    }
}
