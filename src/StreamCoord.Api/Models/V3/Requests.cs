namespace StreamCoord.Api.Models;

/// <summary>A topic to create or validate.</summary>
public sealed record CreateTopicBody(
    string TopicName,
    int? PartitionsCount = null,
    int? ReplicationFactor = null,
    IReadOnlyDictionary<string, int[]>? ReplicasAssignments = null,
    IReadOnlyList<ConfigBody>? Configs = null,
    bool? ValidateOnly = null
);

/// <summary>A config of a new topic.</summary>
public sealed record ConfigBody(string? Name, string? Value);

/// <summary>A topic's new partition count.</summary>
public sealed record PartitionCountBody(int PartitionsCount);

/// <summary>A config's new value.</summary>
public sealed record ConfigValueBody(string Value);

/// <summary>Changes of configs that are made together.</summary>
public sealed record AlterConfigsBody(IReadOnlyList<ConfigOperationBody> Data, bool? ValidateOnly = null);

/// <summary>A change of one config. The operation is SET (the default) or DELETE.</summary>
public sealed record ConfigOperationBody(string Name, string? Value = null, string? Operation = null);

/// <summary>An ACL to create.</summary>
public sealed record AclBody(
    string? ResourceType,
    string? ResourceName,
    string? PatternType,
    string? Principal,
    string? Host,
    string? Operation,
    string? Permission
);

/// <summary>Several ACLs to create.</summary>
public sealed record AclBatchBody(IReadOnlyList<AclBody>? Data);
