namespace StreamCoord.Grains.Leadership;

/// <summary>The result of <see cref="ILeadershipTable.ReadChangesAsync"/>. Immutable.</summary>
internal sealed class LeadershipChanges(IReadOnlyList<LeadershipRow> rows, bool isWhole, string? cursor)
{
    /// <summary>At least the rows that have changed, in no particular order.</summary>
    public IReadOnlyList<LeadershipRow> Rows => rows;

    /// <summary>True if they are all rows. Otherwise, none was deleted.</summary>
    public bool IsWhole => isWhole;

    /// <summary>Where the next read continues. Null if it must read all rows.</summary>
    public string? Cursor => cursor;
}
