using System.Text.Json.Serialization;

namespace StreamCoord.Api.Models;

/// <summary>The fields that every resource of the Confluent REST Proxy's v3 starts with.</summary>
public abstract record V3Resource
{
    /// <summary>Confluent's name for the type of resource.</summary>
    [JsonPropertyOrder(-3)]
    public string Kind { get; init; } = "";

    /// <summary>The resource's addresses.</summary>
    [JsonPropertyOrder(-2)]
    public V3Metadata? Metadata { get; init; }

    /// <summary>The cluster that the resource belongs to.</summary>
    [JsonPropertyOrder(-1)]
    public string ClusterId { get; init; } = "";
}

/// <summary>A resource's URL and its Confluent resource name, which an ACL does not have.</summary>
public sealed record V3Metadata(string Self, [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? ResourceName);

/// <summary>A list of resources. The gateway creates each one as it writes it.</summary>
public sealed record V3List<T>(string Kind, V3ListMetadata Metadata, IEnumerable<T> Data);

/// <summary>A list's URL. There is never a next page.</summary>
public sealed record V3ListMetadata(string Self, string? Next);

/// <summary>The URL of another resource.</summary>
public sealed record V3Link(string Related);
