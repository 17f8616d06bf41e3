using System.Text.Json.Serialization;

namespace StreamCoord.Api.Models;

/// <summary>The cluster.</summary>
public sealed record KafkaCluster(
    V3Link Controller,
    V3Link Acls,
    V3Link Brokers,
    V3Link BrokerConfigs,
    V3Link ConsumerGroups,
    V3Link Topics,
    V3Link PartitionReassignments
) : V3Resource;

/// <summary>A running broker.</summary>
public sealed record KafkaBroker(int BrokerId, string Host, int Port, string? Rack, V3Link Configs, V3Link PartitionReplicas) : V3Resource;

/// <summary>A config of a topic, of a broker or of all brokers. One of the first three fields says which.</summary>
public sealed record KafkaConfig(
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? TopicName,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] int? BrokerId,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? ConfigType,
    string Name,
    string Value,
    bool IsDefault,
    bool IsReadOnly,
    bool IsSensitive,
    string Source,
    IReadOnlyList<ConfigSynonym> Synonyms
) : V3Resource;

/// <summary>The value that one source gives a config.</summary>
public sealed record ConfigSynonym(string Name, string Value, string Source);

/// <summary>The ACLs that a request deleted.</summary>
public sealed record DeletedAcls(IEnumerable<KafkaAcl> Data);

/// <summary>An ACL.</summary>
public sealed record KafkaAcl(
    string ResourceType,
    string ResourceName,
    string PatternType,
    string Principal,
    string Host,
    string Operation,
    string Permission
) : V3Resource
{
    /// <summary>Returns the query string that matches only this ACL.</summary>
    public string ToFilter() => QueryParameter.Append("", ToParameters()).TrimStart('?');

    internal AclBody ToBody() => new(ResourceType, ResourceName, PatternType, Principal, Host, Operation, Permission);

    internal QueryParameter[] ToParameters() =>
        [
            new("resource_type", [ResourceType]),
            new("resource_name", [ResourceName]),
            new("pattern_type", [PatternType]),
            new("principal", [Principal]),
            new("host", [Host]),
            new("operation", [Operation]),
            new("permission", [Permission]),
        ];
}
