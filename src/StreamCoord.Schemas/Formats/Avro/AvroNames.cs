namespace StreamCoord.Schemas.Formats.Avro;

/// <summary>The rules for names. The null namespace is the empty string.</summary>
internal static class AvroNames
{
    // A namespace is written once but copied into every name inside it.
    private const int LengthMax = 1024;

    public static string Simple(string fullName) => fullName[(fullName.LastIndexOf('.') + 1)..];

    public static string Namespace(string fullName) => fullName[..Math.Max(0, fullName.LastIndexOf('.'))];

    public static string Qualify(string name, string space) =>
        CheckLength(
            name.LastIndexOf('.') switch
            {
                0 => name[1..],
                < 0 when space.Length > 0 => $"{space}.{name}",
                _ => name,
            }
        );

    /// <summary>Leaves out the namespace where it is implied and the rest is not a keyword.</summary>
    public static string Shorten(string fullName, string space) =>
        Namespace(fullName) == space && KindOf(Simple(fullName)) == AvroKind.Undefined ? Simple(fullName) : fullName;

    public static string CheckLength(string name) =>
        name.Length <= LengthMax
            ? name
            : throw new SchemaException($"The name '{name[..40]}...' has more than {LengthMax} characters. Shorten it.");

    public static void Validate(string name, string owner)
    {
        if (name.Length == 0 || char.IsDigit(name[0]) || !name.All(c => c == '_' || char.IsLetterOrDigit(c)))
        {
            throw new SchemaException($"Invalid name '{name}' in '{owner}'. Use a letter or '_', followed by letters, digits or '_'.");
        }
    }

    public static AvroKind KindOf(string keyword) =>
        keyword switch
        {
            "null" => AvroKind.Null,
            "boolean" => AvroKind.Boolean,
            "int" => AvroKind.Int,
            "long" => AvroKind.Long,
            "float" => AvroKind.Float,
            "double" => AvroKind.Double,
            "bytes" => AvroKind.Bytes,
            "string" => AvroKind.String,
            "array" => AvroKind.Array,
            "map" => AvroKind.Map,
            "union" => AvroKind.Union,
            "record" => AvroKind.Record,
            "enum" => AvroKind.Enum,
            "fixed" => AvroKind.Fixed,
            _ => AvroKind.Undefined,
        };
}
