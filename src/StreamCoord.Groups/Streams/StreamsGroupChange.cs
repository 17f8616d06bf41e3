using System.Collections.Immutable;

namespace StreamCoord.Groups.Streams;

/// <summary>One change to a streams group's durable state, stored as one record. A null value is a tombstone.</summary>
internal abstract record StreamsGroupChange
{
    /// <summary>The group's epoch (Kafka's StreamsGroupMetadata).</summary>
    public sealed record Mark(StreamsGroupMark? Value) : StreamsGroupChange;

    /// <summary>The topology as it was sent (Kafka's StreamsGroupTopology).</summary>
    public sealed record Topology(StreamsTopology? Value) : StreamsGroupChange;

    /// <summary>A member (Kafka's StreamsGroupMemberMetadata).</summary>
    public sealed record Member(string MemberId, StreamsMember? Value) : StreamsGroupChange;

    /// <summary>A member's target (Kafka's StreamsGroupTargetAssignmentMember).</summary>
    public sealed record Target(string MemberId, ImmutableSortedSet<StreamsTask>? Value) : StreamsGroupChange;

    /// <summary>The epoch of all targets (Kafka's StreamsGroupTargetAssignmentMetadata).</summary>
    public sealed record TargetEpoch(GroupEpoch? Value) : StreamsGroupChange;

    /// <summary>A member's current tasks (Kafka's StreamsGroupCurrentMemberAssignment).</summary>
    public sealed record Progress(string MemberId, TaskProgress? Value) : StreamsGroupChange;
}

/// <summary>The group epoch, and what its assignment depends on besides the members.</summary>
/// <param name="Epoch">The epoch.</param>
/// <param name="TopicsHash">See <see cref="TopologyLayout.TopicsHash"/>.</param>
/// <param name="Standbys">The group's <c>streams.num.standby.replicas</c>.</param>
internal readonly record struct StreamsGroupMark(GroupEpoch Epoch, long TopicsHash, int Standbys);
