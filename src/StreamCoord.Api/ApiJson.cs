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
[JsonSerializable(typeof(CopyResult))]
[JsonSerializable(typeof(Credentials))]
[JsonSerializable(typeof(Explanation))]
[JsonSerializable(typeof(Identity))]
[JsonSerializable(typeof(JsonNode))]
[JsonSerializable(typeof(Overview))]
[JsonSerializable(typeof(RecordDetail))]
[JsonSerializable(typeof(RecordList))]
[JsonSerializable(typeof(SearchProgress))]
[JsonSerializable(typeof(Series))]
[JsonSerializable(typeof(ZNodeDetail))]
[JsonSerializable(typeof(ZNodeHistory))]
public sealed partial class ApiJson : JsonSerializerContext
{
    /// <summary>The contract of a type that is listed above, or is part of one.</summary>
    public static JsonTypeInfo<T> Of<T>() => (JsonTypeInfo<T>)Default.Options.GetTypeInfo(typeof(T));
}
