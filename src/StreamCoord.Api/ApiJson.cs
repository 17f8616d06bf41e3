using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using StreamCoord.Api.Models;

namespace StreamCoord.Api;

/// <summary>Serializes the models, for the gateway and its clients.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower)]
[JsonSerializable(typeof(Page<BrokerSummary>))]
[JsonSerializable(typeof(Page<Change>))]
[JsonSerializable(typeof(Page<Decision>))]
[JsonSerializable(typeof(Page<GroupSummary>))]
[JsonSerializable(typeof(Page<LockSummary>))]
[JsonSerializable(typeof(Page<MemberSummary>))]
[JsonSerializable(typeof(Page<PartitionLag>))]
[JsonSerializable(typeof(Page<PartitionSummary>))]
[JsonSerializable(typeof(Page<PlannedOffset>))]
[JsonSerializable(typeof(Page<Quota>))]
[JsonSerializable(typeof(Page<SessionSummary>))]
[JsonSerializable(typeof(Page<Subject>))]
[JsonSerializable(typeof(Page<TopicSummary>))]
[JsonSerializable(typeof(Page<Watcher>))]
[JsonSerializable(typeof(Page<ZNodeSummary>))]
[JsonSerializable(typeof(V3List<KafkaAcl>))]
[JsonSerializable(typeof(V3List<KafkaBroker>))]
[JsonSerializable(typeof(V3List<KafkaCluster>))]
[JsonSerializable(typeof(V3List<KafkaConfig>))]
[JsonSerializable(typeof(V3List<KafkaConsumer>))]
[JsonSerializable(typeof(V3List<KafkaConsumerAssignment>))]
[JsonSerializable(typeof(V3List<KafkaConsumerGroup>))]
[JsonSerializable(typeof(V3List<KafkaConsumerLag>))]
[JsonSerializable(typeof(V3List<KafkaPartition>))]
[JsonSerializable(typeof(V3List<KafkaReassignment>))]
[JsonSerializable(typeof(V3List<KafkaReplica>))]
[JsonSerializable(typeof(V3List<KafkaTopic>))]
[JsonSerializable(typeof(CopyResult))]
[JsonSerializable(typeof(Credentials))]
[JsonSerializable(typeof(DeletedAcls))]
[JsonSerializable(typeof(DrainProgress))]
[JsonSerializable(typeof(Explanation))]
[JsonSerializable(typeof(Identity))]
[JsonSerializable(typeof(JsonNode))]
[JsonSerializable(typeof(KafkaConsumerGroupLagSummary))]
[JsonSerializable(typeof(KafkaPartitionWithOffsets))]
[JsonSerializable(typeof(Overview))]
[JsonSerializable(typeof(PartitionOffset))]
[JsonSerializable(typeof(PartitionStart))]
[JsonSerializable(typeof(BalanceSummary))]
[JsonSerializable(typeof(QuorumSummary))]
[JsonSerializable(typeof(RecordDetail))]
[JsonSerializable(typeof(RecordList))]
[JsonSerializable(typeof(ReplicationProgress))]
[JsonSerializable(typeof(SearchProgress))]
[JsonSerializable(typeof(Series))]
[JsonSerializable(typeof(StoredUsers))]
[JsonSerializable(typeof(UncleanElectionResult))]
[JsonSerializable(typeof(V2Topic))]
[JsonSerializable(typeof(VerificationResult))]
[JsonSerializable(typeof(ZNodeDetail))]
[JsonSerializable(typeof(ZNodeHistory))]
public sealed partial class ApiJson : JsonSerializerContext
{
    /// <summary>The contract of a type that is listed above, or is part of one.</summary>
    public static JsonTypeInfo<T> Of<T>() => (JsonTypeInfo<T>)Default.Options.GetTypeInfo(typeof(T));
}
