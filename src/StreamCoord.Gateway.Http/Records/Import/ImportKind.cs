namespace StreamCoord.Gateway.Http.Records;

/// <summary>The line format of an import.</summary>
internal enum ImportKind
{
    /// <summary>Text: the record's value.</summary>
    Text,

    /// <summary>A JSON object: a whole record.</summary>
    Json,

    /// <summary>A CSV row: the columns of the record's value.</summary>
    Csv,

    /// <summary>Raw bytes up to a line feed: the record's value.</summary>
    Bytes,
}
