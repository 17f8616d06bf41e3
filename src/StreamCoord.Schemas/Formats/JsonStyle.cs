namespace StreamCoord.Schemas.Formats;

/// <summary>How a value with a schema is written as JSON.</summary>
internal enum JsonStyle
{
    /// <summary>Avro's JSON encoding, or Protobuf's JSON mapping.</summary>
    Standard,

    /// <summary>As people write it (docs/schema-records.md). Encoding it gives the same value again.</summary>
    Readable,

    /// <summary>Readable, but a union never names its branch, so that one path reaches a field in every record.</summary>
    Searched,
}
