using StreamCoord.Events;
using StreamCoord.Protocol.Kafka.Messages;

namespace StreamCoord.Gateway.Kafka.Dispatch;

/// <summary>The requests that can make an audited change. Only their grain calls carry the client's name and address.</summary>
internal static class AuditedRequests
{
    /// <summary>Attributes the calling method's changes to the client. Requests that seldom change anything call it themselves.</summary>
    public static void NameOrigin(this KafkaRequestContext context) =>
        Origin.Current = new Origin(context.Client.Principal.Name, context.ClientHost, "kafka");

    public static bool Contains<TRequest>(TRequest request) =>
        request
            is CreateTopicsRequest
                or DeleteTopicsRequest
                or CreatePartitionsRequest
                or DeleteRecordsRequest
                or MetadataRequest
                or AlterConfigsRequest
                or IncrementalAlterConfigsRequest
                or AlterPartitionReassignmentsRequest
                or ElectLeadersRequest
                or UnregisterBrokerRequest
                or DeleteGroupsRequest
                or OffsetDeleteRequest
                or AlterShareGroupOffsetsRequest
                or DeleteShareGroupOffsetsRequest
                or OffsetCommitRequest { GenerationIdOrMemberEpoch: < 0 }
                or CreateAclsRequest
                or DeleteAclsRequest
                or AlterUserScramCredentialsRequest
                or CreateDelegationTokenRequest
                or RenewDelegationTokenRequest
                or ExpireDelegationTokenRequest
                or AlterClientQuotasRequest
                // These are not audited, but the limits on groups and transactional ids name their client.
                or InitProducerIdRequest
                or JoinGroupRequest
                or ConsumerGroupHeartbeatRequest { MemberEpoch: 0 }
                or ShareGroupHeartbeatRequest { MemberEpoch: 0 }
                or StreamsGroupHeartbeatRequest { MemberEpoch: 0 };
}
