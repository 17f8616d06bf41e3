using System.Collections.Concurrent;
using StreamCoord.Grains.Leadership;
using StreamCoord.Replication;

namespace StreamCoord.Grains.Replicas;

/// <summary>
/// Leader epochs that this silo claims in bulk for its unreplicated partitions, so that a partition's first append needs no database write.
/// Each is used at most once. One per silo; thread-safe.
/// </summary>
internal sealed class UnusedEpochs(ReplicaContext context)
{
    private readonly ConcurrentDictionary<(TopicId, int), LeaderEpoch> _epochs = new();

    // The claim in flight for each topic.
    private readonly ConcurrentDictionary<TopicId, Lazy<Task>> _claiming = new();

    /// <summary>Removes and returns a partition's unused epoch, or <see cref="LeaderEpoch.Unknown"/>.</summary>
    public LeaderEpoch Take(TopicId topicId, int partition) =>
        _epochs.TryRemove((topicId, partition), out LeaderEpoch epoch) ? epoch : LeaderEpoch.Unknown;

    /// <summary>
    /// Claims the next epoch of those partitions whose only replica is local. Returns their new rows, which it does not cache.
    /// </summary>
    public async Task<IReadOnlyList<LeadershipRow>> ClaimAsync(IEnumerable<LeadershipRow> rows)
    {
        Claim[] claims =
        [
            .. rows.Where(IsOnlyLocal)
                .Select(row => new Claim(row.TopicId, row.Partition, row.LeaderEpoch, UncleanEpochs.Avoid(row.LeaderEpoch.Next()))),
        ];
        LeadershipRow?[] found = await Task.WhenAll(claims.Select(context.Claims.ClaimAsync));
        foreach ((Claim claim, LeadershipRow? row) in claims.Zip(found))
        {
            if (row?.LeaderEpoch == claim.Next && row.LeaderNode == context.Self.Node)
            {
                _epochs[(row.TopicId, row.Partition)] = row.LeaderEpoch;
            }
        }
        return [.. found.OfType<LeadershipRow>()];
    }

    /// <summary>If an unreplicated partition has never had a leader, claims the first epoch for all such partitions of its topic.</summary>
    public Task ClaimFirstAsync(LeadershipRow row) =>
        row.LeaderNode is null && IsOnlyLocal(row)
            ? _claiming.GetOrAdd(row.TopicId, topicId => new(() => ClaimTopicAsync(topicId))).Value
            : Task.CompletedTask;

    private bool IsOnlyLocal(LeadershipRow row) => row.HasOneCopy && row.InSync.Contains(context.Self);

    private async Task ClaimTopicAsync(TopicId topicId)
    {
        try
        {
            IReadOnlyList<LeadershipRow> rows = await ClaimAsync(context.Rows.RowsOf(topicId).Where(row => row.LeaderNode is null));
            foreach (LeadershipRow row in rows)
            {
                context.Rows.See(row);
            }
            _ = context.Peers.AnnounceAsync(rows);
        }
        finally
        {
            _claiming.TryRemove(topicId, out _);
        }
    }
}
