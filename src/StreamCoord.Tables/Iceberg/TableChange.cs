using StreamCoord.Tables.Columns;

namespace StreamCoord.Tables.Iceberg;

/// <summary>What one commit does to one Iceberg table. Immutable.</summary>
internal sealed record TableChange
{
    public static TableChange None { get; } = new();

    /// <summary>The schema afterwards; null to keep it.</summary>
    public Column? Schema { get; init; }

    /// <summary>That of later files; null to keep it.</summary>
    public Partitioning? Partitioning { get; init; }

    public IReadOnlyList<DataFile> Added { get; init; } = [];

    public IReadOnlyList<DataFile> Removed { get; init; } = [];

    /// <summary>True if the table has the same rows afterwards.</summary>
    public bool IsRewrite { get; init; }

    /// <summary>True if the added files have only rows of the removed ones.</summary>
    public bool HasOldRows { get; init; }

    /// <summary>True to expire all earlier snapshots.</summary>
    public bool DropsHistory { get; init; }

    public bool HasFiles => Added.Count + Removed.Count > 0;

    /// <summary>Iceberg's name for it.</summary>
    public string Operation =>
        IsRewrite ? "replace"
        : Added.All(file => file.IsDeletes) ? "delete"
        : Removed.Count > 0 || Added.Any(file => file.IsDeletes) ? "overwrite"
        : "append";
}
