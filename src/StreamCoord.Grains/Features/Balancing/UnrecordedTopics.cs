using StreamCoord.Grains.Leadership;
using StreamCoord.Grains.Topics;

namespace StreamCoord.Grains.Balancing;

/// <summary>
/// Stored topics may lack a record of who chose their replicas. Before the balancer first spreads a cluster over its silos, this
/// decides what it may do with them, and records that. Stateless and thread-safe.
/// </summary>
internal sealed class UnrecordedTopics(
    TopicImages topics,
    TopicStore store,
    ILeadershipTable table,
    FactorOrigins factors,
    PinnedPartitions pins
)
{
    /// <summary>Can be repeated after a failure.</summary>
    /// <param name="mayMove">True if an operator has turned balancing on, and has thereby accepted that any replica moves.</param>
    public async Task AdoptAsync(bool mayMove)
    {
        await topics.Ready;
        // The rows come first: a topic gets its record before its rows, so none that is being created looks unrecorded.
        IReadOnlyList<LeadershipRow> rows = await table.ReadAllAsync();
        await store.SyncAsync();
        Dictionary<TopicId, bool> recorded = await factors.ReadAsync();
        foreach (IGrouping<TopicId, LeadershipRow> topic in rows.GroupBy(row => row.TopicId))
        {
            if (recorded.ContainsKey(topic.Key) || topics.FindName(topic.Key) is not { } name || TopicName.IsInternal(name))
            {
                continue;
            }
            // A topic that is whole on one silo is what a standalone silo creates, where there is nothing to choose.
            bool isChosen = topic.SelectMany(row => row.Replicas).Distinct().Count() > 1;
            await (isChosen && !mayMove ? pins.PinAsync(topic.Key, 0, topic.Count()) : Task.CompletedTask);
            await factors.RecordAsync(topic.Key, isChosen);
        }
    }
}
