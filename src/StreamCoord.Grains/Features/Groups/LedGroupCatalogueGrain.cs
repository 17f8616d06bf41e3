using Orleans.Concurrency;
using StreamCoord.Grains.Clocks;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Coordinators;
using StreamCoord.Groups;

namespace StreamCoord.Grains.Groups;

/// <summary>Lists the groups in the <c>__consumer_offsets</c> partitions that this silo leads. Stateless.</summary>
[Reentrant, NodePlacement, GrainType("led-group-catalogue")]
internal sealed class LedGroupCatalogueGrain(OffsetsPartitions partitions, PauseWatch pauses) : Grain, ILedGroupCatalogueGrain
{
    public async Task<ListGroupsReply> List()
    {
        List<GroupListing> groups = [];
        (IReadOnlyList<int> led, IReadOnlyList<CoordinatorPartition<OffsetsTerm>> used) = await partitions.FindLedAsync();
        try
        {
            foreach (CoordinatorPartition<OffsetsTerm> partition in used)
            {
                OffsetsTerm term = await partition.GetTermAsync();
                await term.RequireLeaseAsync();
                groups.AddRange(term.Groups.Select(group => group.Listing));
                groups.AddRange(term.Shares.Values.Select(group => group.List(pauses.RunningMs)));
            }
        }
        catch (CoordinatorUnavailableException exception)
        {
            return new ListGroupsReply(exception.Error, $"The list would be incomplete. {exception.Message}", groups);
        }
        return new ListGroupsReply(ErrorCode.None, null, groups) { Partitions = led };
    }

    /// <inheritdoc/>
    public async Task<NodeOffsets> ListOffsets(string topic, TopicId topicId)
    {
        List<SavedOffset> found = [];
        List<string> unstable = [];
        List<long> producers = [];
        (IReadOnlyList<int> led, IReadOnlyList<CoordinatorPartition<OffsetsTerm>> used) = await partitions.FindLedAsync();
        try
        {
            OffsetsTerm[] terms = await Task.WhenAll(used.Select(partition => partition.GetTermAsync()));
            foreach (StoredGroup stored in terms.SelectMany(term => term.Groups))
            {
                lock (stored.Gate)
                {
                    unstable.AddRange(stored.Offsets.IsUnstable(topic) ? [stored.GroupId] : []);
                    producers.AddRange(stored.Offsets.ListProducers(topic));
                    found.AddRange(
                        from each in stored.Offsets.All
                        where each.Key.Topic == topic && (each.Value.TopicId ?? topicId) == topicId
                        select new SavedOffset(
                            stored.GroupId,
                            each.Key.Partition,
                            each.Value.Offset.Value,
                            each.Value.LeaderEpoch.Value,
                            each.Value.Metadata,
                            each.Value.StoredIn?.Value,
                            SavedReading.Of(each.Value.Reading)
                        )
                    );
                }
            }
            return terms.All(term => term.HoldsLease)
                ? new([.. found], [.. led]) { Unstable = [.. unstable], Producers = [.. producers] }
                : new([], []);
        }
        catch (CoordinatorUnavailableException)
        {
            // The caller notices that partitions are missing.
            return new([], []);
        }
    }
}
