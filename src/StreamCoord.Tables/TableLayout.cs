namespace StreamCoord.Tables;

/// <summary>The rules by which a table gets its columns. It keeps those that it began with, so that its queries keep working.</summary>
internal enum TableLayout
{
    /// <summary>Every version of a silo can write it.</summary>
    First,

    /// <summary>A time of day is text, Debezium's types are known, and an upsert takes the row from Debezium's envelope.</summary>
    Second,
}
