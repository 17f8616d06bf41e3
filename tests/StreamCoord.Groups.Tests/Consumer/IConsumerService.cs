using StreamCoord.Groups.Consumer;

namespace StreamCoord.Groups.Tests.Consumer;

/// <summary>The group operations that a simulated KIP-848 consumer uses.</summary>
internal interface IConsumerService
{
    long NowMs { get; }

    ConsumerHeartbeatReply Send(ConsumerHeartbeatRequest request);

    /// <summary>The group's view of the member, or null.</summary>
    DescribedConsumer? FindMember(string memberId);

    /// <summary>The partitions that a member may consume. Its description also has those that it must release.</summary>
    PartitionSet Assigned(string memberId);
}
