using StreamCoord.Events;
using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Teams;
using StreamCoord.Topics;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Topics;

/// <summary>
/// Creates a topic. It writes the znodes atomically, then the leadership rows. The topic exists once the znodes do, and the next
/// activation creates any missing rows.
/// </summary>
internal sealed class TopicCreation(
    TopicStore store,
    TopicPlaces places,
    PinnedPartitions pins,
    BrokerSettingsInForce settings,
    TopicChecks checks,
    TeamPartitions teams,
    TopicLoader loader,
    NodeTopicImages images,
    IdSource newId,
    IEventLog? events = null
)
{
    /// <summary>True if a client's first use of a topic creates it.</summary>
    public bool IsAutomatic => settings.AutoCreate;

    public async Task<TopicReply> CreateAsync(OwnedTopic own, CreateTopicRequest request, bool isByMirror = false)
    {
        int partitionCount = request.Assignments?.Count ?? request.PartitionCount ?? settings.Partitions;
        short replicationFactor = request.ReplicationFactor ?? settings.ReplicationFactorAmong(places.RegisteredNodes.Count);
        if (
            (
                request.Assignments is { } byHand
                    ? TopicRules.CheckAssigned(byHand, places.LiveNodes, byHand is [var first, ..] ? first.Count : 0, request.Configs)
                    : TopicRules.CheckNew(partitionCount, replicationFactor, places.RegisteredNodes.Count, request.Configs)
            ) is
            { } refusal
        )
        {
            return refusal;
        }
        Dictionary<string, string> configs = TopicConfigs.Clean(request.Configs);
        configs = Protection.Pin(configs, settings.Current.Complete(configs));
        var change = new TopicChange.Configure(Topic: null, configs, settings.Current.Complete(configs), isByMirror) { Name = own.Name };
        if (await checks.CheckRulesAsync(change) is { } refused)
        {
            return refused;
        }
        var topicId = new TopicId(newId());
        IReadOnlyList<IReadOnlyList<NodeId>> assignment = request.Assignments
            ?? places.Assign(topicId, 0, partitionCount, replicationFactor);
        if (request.ValidateOnly)
        {
            return await store.FindNameAsync(own.Name) is { } taken
                ? own.Collides(taken)
                : await teams.CheckAsync(own.Name, partitionCount)
                    ?? TopicReply.Done(own.Imagine(new TopicId(Guid.Empty), assignment, configs));
        }
        // During a database outage, the znodes would be committed without the leadership rows that they need.
        if (await places.FindOutageAsync() is { } outage)
        {
            return TopicReply.Refused(
                ErrorCode.RequestTimedOut,
                $"Topic '{own.Name}' was not created, because the quorum or database is unavailable: {outage.TrimEnd('.')}. "
                    + "Retry when it is available."
            );
        }
        if (checks.CheckRoom(assignment.Sum(replicas => replicas.Count)) is { } full)
        {
            return full;
        }
        bool isChosen = request.ReplicationFactor is not null || request.Assignments is not null;
        (ZNodeReply? created, TopicReply? exceeded) = await teams.AddAsync(own.Name, partitionCount, isForced: isByMirror, counting =>
            store.CreateAsync(own.Name, topicId, assignment, configs, [.. FactorOrigins.Record(topicId, isChosen), .. counting])
        );
        if (created is null)
        {
            return exceeded!;
        }
        if (created.Error == ZNodeError.NodeExists)
        {
            await loader.DiscoverAsync(own);
            return own.Collides(await store.FindNameAsync(own.Name) ?? own.Name);
        }
        if (!created.IsOk)
        {
            return TopicRules.TooLarge(own.Name, partitionCount);
        }
        if (request.Assignments is not null)
        {
            await pins.PinAsync(topicId, 0, partitionCount);
        }
        own.Stored = await store.ReadAsync(own.Name);
        own.ToldConfig = created.Zxid;
        events?.TopicChanged("Created", null, own.Imagine(topicId, assignment, configs));
        own.Topic = await loader.SettleAsync(own);
        await images.RefreshAsync(own.Name);
        return TopicReply.Done(own.Topic);
    }
}
