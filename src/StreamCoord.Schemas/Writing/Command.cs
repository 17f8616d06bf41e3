using System.Text.Json.Serialization;
using StreamCoord.Schemas.Registry;

namespace StreamCoord.Schemas.Writing;

/// <summary>A change to a subject or scope. Silos send it to the writer as JSON.</summary>
[JsonDerivedType(typeof(Register), "register")]
[JsonDerivedType(typeof(Delete), "delete")]
[JsonDerivedType(typeof(DeleteContext), "delete-context")]
[JsonDerivedType(typeof(SetConfig), "set-config")]
[JsonDerivedType(typeof(SetMode), "set-mode")]
[JsonDerivedType(typeof(DeleteMode), "delete-mode")]
internal abstract record Command(string Subject)
{
    /// <summary>Identifies a setting that may be repeated. The writer writes it once, so that it cannot undo a later one.</summary>
    public Guid? RetryId { get; init; }

    /// <summary>Adds the records that carry the command out. Pure.</summary>
    /// <exception cref="RegistryException">The command is refused.</exception>
    /// <exception cref="Formats.SchemaException">Its schema is invalid.</exception>
    public abstract Outcome Decide(RegistryState state, SchemaParser parser, List<RegistryRecord> records);
}

/// <summary>A command's result. Each command sets one field.</summary>
internal sealed record Outcome(SchemaVersion? Registered = null, int[]? Deleted = null, SubjectConfig? Config = null, string? Mode = null);
