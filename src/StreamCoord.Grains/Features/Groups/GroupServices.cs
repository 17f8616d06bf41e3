using StreamCoord.Events;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Topics;

namespace StreamCoord.Grains.Groups;

/// <summary>The metadata that consumer groups track in the znode tree.</summary>
/// <param name="Topics">The topics.</param>
/// <param name="Visible">The topics with their ACLs.</param>
/// <param name="OffsetTopics">The topics that offsets belong to.</param>
/// <param name="Histories">The losses of history that offsets have outlived.</param>
/// <param name="Expiry">Says which idle offsets may go.</param>
/// <param name="Configs">The group configurations.</param>
/// <param name="NewId">Makes member ids.</param>
/// <param name="Events">The audit, if the silo has one.</param>
internal sealed record GroupServices(
    TopicImages Topics,
    VisibleTopics Visible,
    OffsetTopics OffsetTopics,
    OffsetHistories Histories,
    OffsetExpiry Expiry,
    GroupConfigStore Configs,
    IdSource NewId,
    IEventLog? Events = null
);
