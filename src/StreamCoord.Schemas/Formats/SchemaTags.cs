namespace StreamCoord.Schemas.Formats;

/// <summary>The inline tags of a record or field.</summary>
public sealed record SchemaTags(SchemaEntity SchemaEntity, IReadOnlyList<string> Tags);

/// <summary>A place in a schema. <c>EntityType</c> is <c>sr_record</c> or <c>sr_field</c>.</summary>
public sealed record SchemaEntity(string EntityPath, string EntityType);
