using Orleans.Metadata;
using StreamCoord.Groups;

namespace StreamCoord.Shares;

/// <summary>
/// The members and the progress of a share group (KIP-932). Key: the group id. Expected errors are returned as <see cref="ErrorCode"/>.
/// </summary>
[Alias("StreamCoord.IShareGroupGrain"), DefaultGrainType(GrainType)]
internal interface IShareGroupGrain : IGrainWithStringKey
{
    /// <summary>The type of the per-silo grain that routes calls to the coordinator.</summary>
    const string GrainType = "share-group";

    /// <summary>Joins, stays or leaves. Joining creates the group.</summary>
    [Alias("Heartbeat")]
    Task<ConsumerHeartbeatReply> Heartbeat(ConsumerHeartbeatRequest request);

    /// <summary>Describes the members.</summary>
    [Alias("Describe")]
    Task<ConsumerGroupDescription> Describe();

    /// <summary>Asks the leaders how far the group is.</summary>
    [Alias("DescribeProgress")]
    Task<ShareProgressReply> DescribeProgress();

    /// <summary>Resets a group without members to these offsets, and creates it if needed.</summary>
    [Alias("Reset")]
    Task<OffsetsReply> Reset(IReadOnlyList<OffsetToCommit> offsets);

    /// <summary>Deletes the progress of a group without members in a topic.</summary>
    [Alias("Forget")]
    Task<GroupReply> Forget(string topic);

    /// <summary>Deletes a group without members.</summary>
    [Alias("Delete")]
    Task<GroupReply> Delete();
}
