namespace StreamCoord.Tables;

/// <summary>The values of <c>streamcoord.table</c>.</summary>
internal static class TableModes
{
    /// <summary>No table is written. One that exists can still be read.</summary>
    public const string Off = "off";

    /// <summary>Each record becomes a row.</summary>
    public const string Append = "append";

    /// <summary>Each key has one row, and a tombstone deletes it.</summary>
    public const string Upsert = "upsert";
}
