namespace StreamCoord.Schemas.Formats;

/// <summary>A schema is invalid, or a value does not match it. The message says where and why.</summary>
public sealed class SchemaException(string message, Exception? cause = null) : Exception(message, cause);
