namespace StreamCoord.Api;

/// <summary>How a response shows keys and values. The mode is readable, true for a schema's own JSON, or false.</summary>
internal sealed record Decoding(string? Mode, string? KeyFormat = null, string? ValueFormat = null)
{
    public const string Readable = "readable";

    public QueryParameter[] Parameters => [("decode", Mode), ("key_format", KeyFormat), ("value_format", ValueFormat)];
}

/// <summary>A page of records. Its start is text as the user typed it, which the server checks.</summary>
internal sealed record RecordWindow(long Limit, string? Order = null, string? Partition = null, string? Offset = null, string? At = null)
{
    public string? Isolation { get; init; }

    public QueryParameter[] Parameters =>
        [("limit", Limit), ("order", Order), ("partition", Partition), ("offset", Offset), ("at", At), ("isolation", Isolation)];
}

/// <summary>How the server encodes a key or a value that it writes.</summary>
internal readonly record struct PartEncoding(string? Format, string? Schema = null, string? Message = null)
{
    public QueryParameter[] ParametersOf(string part) => ParametersOf(part, QueryParameter.OfText);

    public QueryParameter[] ParametersOf(string part, Func<string, string?, QueryParameter> create) =>
        [create($"{part}_format", Format), create($"{part}_schema", Schema), create($"{part}_message", Message)];
}

/// <summary>How an import encodes and places its records, and where it resumes.</summary>
internal sealed record ImportOptions(
    PartEncoding Key,
    PartEncoding Value,
    string? Partition = null,
    string? KeyColumn = null,
    string? Resume = null
)
{
    public QueryParameter[] Parameters =>
        [
            .. Key.ParametersOf("key", QueryParameter.EvenIfEmpty),
            .. Value.ParametersOf("value", QueryParameter.EvenIfEmpty),
            QueryParameter.EvenIfEmpty("partition", Partition),
            QueryParameter.EvenIfEmpty("key", KeyColumn),
            QueryParameter.EvenIfEmpty("resume", Resume),
        ];
}
