namespace StreamCoord.Api.Models;

/// <summary>A subject with its latest version.</summary>
/// <param name="Type">AVRO, JSON or PROTOBUF.</param>
/// <param name="IsDeleted">True if all its versions are soft-deleted.</param>
/// <param name="Compatibility">The level in force. Null, like the mode, if the caller may not see the subject's settings.</param>
/// <param name="Topics">The topics after which the subject is named.</param>
public sealed record SubjectSummary(
    string Name,
    string Type,
    int Version,
    int Id,
    bool IsDeleted,
    string? Compatibility,
    string? Mode,
    IReadOnlyList<string> Topics
)
{
    /// <summary>Whether its schema was inferred for a table, from records that have no schema id.</summary>
    public bool IsInferred { get; init; }
}

/// <summary>One version of a subject.</summary>
/// <param name="Versions">All of the subject's versions, the newest first.</param>
/// <param name="Text">The schema, indented.</param>
/// <param name="Sample">A readable value of the schema as indented JSON, or null.</param>
/// <param name="Problem">Why records of this version cannot be read or written, or null.</param>
public sealed record SchemaDetail(
    SubjectSummary Subject,
    IReadOnlyList<VersionSummary> Versions,
    VersionSummary Version,
    string Text,
    IReadOnlyList<SchemaLink> References,
    IReadOnlyList<SchemaLink> ReferencedBy,
    string? Sample,
    string? Problem
);

/// <summary>A version without its text.</summary>
public sealed record VersionSummary(int Number, int Id, string Type, long Timestamp, bool IsDeleted);

/// <summary>A reference, and the version at its other end.</summary>
public sealed record SchemaLink(string Name, string Subject, int Version);
