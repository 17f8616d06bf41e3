using System.Text.Json.Serialization;
using StreamCoord.Grains.Migrations;
using StreamCoord.Grains.Security;
using StreamCoord.Grains.Teams;
using StreamCoord.Grains.Topics;

namespace StreamCoord.Grains.Brokers;

/// <summary>JSON serialization of Kafka's znodes, with Kafka's property names. Unknown properties are ignored, as in Kafka.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull
)]
[JsonSerializable(typeof(AclNode))]
[JsonSerializable(typeof(BrokerNode))]
[JsonSerializable(typeof(ClusterIdNode))]
[JsonSerializable(typeof(ControllerNode))]
[JsonSerializable(typeof(EntityConfigNode))]
[JsonSerializable(typeof(PartitionStateNode))]
[JsonSerializable(typeof(TeamsNode))]
[JsonSerializable(typeof(TopicConfigNode))]
[JsonSerializable(typeof(TopicNode))]
[JsonSerializable(typeof(TopicRecordNode))]
[JsonSerializable(typeof(StoredTopicState))]
internal sealed partial class KafkaJson : JsonSerializerContext;
