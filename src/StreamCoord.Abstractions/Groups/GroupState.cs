namespace StreamCoord.Groups;

/// <summary>The states of a group. The names are those that Kafka's tools show.</summary>
public enum GroupState
{
    /// <summary>No members; there may be offsets.</summary>
    Empty = 0,

    /// <summary>Waiting for members to rejoin.</summary>
    PreparingRebalance = 1,

    /// <summary>All members have joined; waiting for the leader's assignment.</summary>
    CompletingRebalance = 2,

    /// <summary>Every member's assignment is available.</summary>
    Stable = 3,

    /// <summary>The group was deleted or never existed.</summary>
    Dead = 4,

    /// <summary>Consumer and streams groups: the group has changed and needs a new target assignment.</summary>
    Assigning = 5,

    /// <summary>Consumer and streams groups: members are converging on the target assignment.</summary>
    Reconciling = 6,

    /// <summary>Streams groups: a topic of the topology is missing or has the wrong partition count, so there are no tasks.</summary>
    NotReady = 7,
}
