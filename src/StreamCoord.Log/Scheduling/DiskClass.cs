namespace StreamCoord.Log.Scheduling;

/// <summary>The kinds of work that compete for a silo's disk, and for its connections to other silos (ADR 0067).</summary>
public enum DiskClass
{
    /// <summary>Small writes of records, and reads of the newest ones.</summary>
    Live,

    /// <summary>The internal topics: the tree and the coordinators' state.</summary>
    Control,

    /// <summary>Large writes, reads of older records, and maintenance.</summary>
    Bulk,
}
